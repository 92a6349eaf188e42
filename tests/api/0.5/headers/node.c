/* What the node has gained in version 0.5, in a simulated cluster. Only member 3 has `never_impaired`. */
#define SELKIE_NO_DEPRECATED
#include "cluster.h"
#include "selkie/key_file.h"
#include "selkie/node_stats.h"

enum { PAUSING = 2, NEVER_IMPAIRED = 3 };

static const unsigned char key[SELKIE_KEY_SIZE] = {1};
static unsigned impairments[MEMBERS], full_size_replies, key_calls, key_answers;
static bool are_keys_pending;

static void on_change(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    if (change == SELKIE_NODE_IMPAIRMENT) {
        CHECK(selkie_sim_member_at(sim, &member->address) == PAUSING);
        CHECK((member->is_impaired != 0) == (impairments[member_of(ctx)]++ == 0));
    }
}

static void on_full_size_reply(void *ctx, const struct selkie_inet *address) {
    full_size_replies += member_of(ctx) == 0 && selkie_sim_member_at(sim, address) == 1;
}

static const char *on_store_keys(void *ctx, const struct selkie_node_key_change *change) {
    CHECK(change->key_count == 2);
    key_calls += member_of(ctx) == 1;
    return are_keys_pending ? SELKIE_KEYS_PENDING : NULL;
}

static void on_reply(void *ctx, const struct selkie_node_reply *reply) {
    (void)ctx;
    key_answers += reply->kind == SELKIE_REPLY_ANSWER;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    options->keys = key;
    options->key_count = 1;
    options->kv_size = SELKIE_KV_SIZE_DEFAULT;
    options->failed_after_us = SELKIE_S(60);
    options->never_impaired = member == NEVER_IMPAIRED;
    host->wants_moves = member == PAUSING;
    host->changed = on_change;
    host->full_size_reply = on_full_size_reply;
    host->store_keys = on_store_keys;
    host->replied = on_reply;
}

static void check_full_size_ping(void) {
    CHECK(selkie_node_ping_full_size(nodes[0], address_of(1)) == 0);
    settle();
    CHECK(full_size_replies == 1);
}

static void check_pending_keys(void) {
    static const char request[] =
        "{\"do\": \"install\", \"key\": \"2222222222222222222222222222222222222222222222222222222222222222\"}";
    const struct selkie_node_query query = {.struct_size = sizeof query,
                                            .name = "selkie:keys",
                                            .payload = request,
                                            .payload_size = sizeof request - 1,
                                            .timeout_us = SETTLE_US};
    uint64_t id;
    are_keys_pending = true;
    CHECK(selkie_node_send_query(nodes[0], &query, &id) == 0);
    selkie_sim_run(sim, SELKIE_S(10));
    CHECK(key_calls > 1 && key_answers == 0);
    are_keys_pending = false;
    settle();
    CHECK(key_answers == MEMBERS);
}

static void check_store(void) {
    static char bytes[1 << 16];
    enum selkie_kv_file state;
    struct selkie_kv_status status;
    FILE *file = fopen("../0.4/state/keyed.kv", "rb");
    CHECK(file != NULL);
    const size_t size = fread(bytes, 1, sizeof bytes, file);
    fclose(file);
    selkie_node_kv_get_status(nodes[0], &status);
    CHECK(status.reserved_size == 0 && status.waits_for_orphans == 0);
    int result;
    while ((result = selkie_node_kv_merge_step(nodes[0], bytes, size, true, &state)) == 1)
        selkie_sim_run(sim, SELKIE_MS(1));
    CHECK(result == 0);
    settle();
    CHECK(selkie_node_kv_exists(nodes[1], "flags/checkout") && !selkie_node_kv_has_orphans_at(nodes[0], address_of(1)));
}

static void pause_repeatedly(uint32_t member) {
    for (int i = 0; i < 5; i++) {
        selkie_sim_pause(sim, member);
        selkie_sim_run(sim, SELKIE_S(4));
        selkie_sim_resume(sim, member);
        selkie_sim_run(sim, SELKIE_S(2));
    }
}

static void check_impairment(void) {
    struct selkie_node_member member;
    struct selkie_node_stats stats;
    pause_repeatedly(NEVER_IMPAIRED);
    CHECK(selkie_node_find(nodes[0], address_of(NEVER_IMPAIRED), &member) && member.is_impaired == 0);
    pause_repeatedly(PAUSING);
    CHECK(selkie_node_find(nodes[0], address_of(PAUSING), &member) && member.is_impaired != 0);
    CHECK(impairments[0] == 1 && impairments[PAUSING] == 1);
    CHECK(strcmp(selkie_node_change_name(SELKIE_NODE_IMPAIRMENT), "impairment") == 0);
    selkie_sim_run(sim, 5 * SETTLE_US);
    CHECK(impairments[0] == 2 && impairments[PAUSING] == 2);
    selkie_node_get_stats(nodes[PAUSING], &stats);
    CHECK(stats.impairments == 1 && stats.address_conflicts == 0 && stats.kv_catch_ups_cut_short == 0);
    (void)stats.kv_link_timeouts;
}

int main(void) {
    form_cluster();
    check_full_size_ping();
    check_pending_keys();
    check_store();
    check_impairment();
    selkie_sim_free(sim);
    return 0;
}
