/* What the node has gained in version 0.9, in a simulated cluster. */
#define SELKIE_NO_DEPRECATED
#include "cluster.h"

enum { OBSERVER = 0, RESTARTED = 1, WITHOUT_STORE = 2, CRASHED = 3 };
enum { ENTRIES = 100, BYTES_PER_S = 100000 }; /* so a catch-up lasts far longer than its announcement travels */

static const char *const names[MEMBERS] = {"observer", "restarted", "without-store", "crashed"};
static const uint8_t key[32] = {1};
static unsigned answers, answers_with_count, answers_with_one_failure;

static void on_reply(void *ctx, const struct selkie_node_reply *reply) {
    char text[1024];
    (void)ctx;
    if (reply->kind != SELKIE_REPLY_ANSWER) {
        return;
    }
    snprintf(text, sizeof text, "%.*s", (int)reply->answer_size, (const char *)reply->answer);
    answers++;
    const char *field = strstr(text, "\"failed_count\"");
    if (field != NULL) {
        answers_with_count++;
        answers_with_one_failure += atoi(strchr(field, ':') + 1) == 1;
    }
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    options->name = names[member];
    options->keys = key;
    options->key_count = 1;
    options->kv_size = member == WITHOUT_STORE ? 0 : SELKIE_KV_SIZE_DEFAULT;
    host->replied = on_reply;
}

static bool is_catching_up(uint32_t observer, uint32_t member) {
    return selkie_node_kv_is_catching_up_at(nodes[observer], address_of(member));
}

static bool observer_sees_catch_up(const selkie_sim *cluster, void *ctx) {
    (void)cluster, (void)ctx;
    return is_catching_up(OBSERVER, RESTARTED);
}

static void check_that_nobody_catches_up(void) {
    for (uint32_t observer = 0; observer < MEMBERS; observer++) {
        for (uint32_t member = 0; member < MEMBERS; member++) {
            CHECK(!is_catching_up(observer, member));
        }
    }
}

static void check_catch_up(void) {
    static const char value[SELKIE_KV_VALUE_MAX];
    for (int i = 0; i < ENTRIES; i++) {
        char name[32];
        snprintf(name, sizeof name, "entry/%d", i);
        const struct selkie_kv_entry entry = {
            .struct_size = sizeof entry, .key = name, .value = value, .value_size = sizeof value};
        CHECK(selkie_node_kv_set(nodes[OBSERVER], &entry) == 0);
    }
    settle();
    check_that_nobody_catches_up();

    for (uint32_t member = 0; member < MEMBERS; member++) {
        selkie_sim_bandwidth(sim, member, BYTES_PER_S, BYTES_PER_S / 10);
    }
    selkie_sim_restart(sim, RESTARTED);
    CHECK(is_catching_up(RESTARTED, RESTARTED));
    selkie_sim_join(sim, RESTARTED, OBSERVER);
    CHECK(selkie_sim_until(sim, observer_sees_catch_up, NULL, SETTLE_US) != SELKIE_SIM_NEVER);
    settle();
    settle();
    CHECK(selkie_node_kv_is_synced(nodes[RESTARTED]));
    check_that_nobody_catches_up();
}

static void list_keys(void) {
    static const char request[] = "{\"do\": \"list\"}";
    const struct selkie_node_query query = {.struct_size = sizeof query,
                                            .name = "selkie:keys",
                                            .payload = request,
                                            .payload_size = sizeof request - 1,
                                            .timeout_us = SETTLE_US / 2};
    uint64_t id;
    answers = answers_with_count = answers_with_one_failure = 0;
    CHECK(selkie_node_send_query(nodes[OBSERVER], &query, &id) == 0);
    settle();
}

static void check_failed_count(void) {
    list_keys();
    CHECK(answers == MEMBERS && answers_with_count == 0);
    selkie_sim_crash(sim, CRASHED);
    settle();
    list_keys();
    CHECK(answers == MEMBERS - 1 && answers_with_one_failure == answers);
}

int main(void) {
    form_cluster();
    check_catch_up();
    check_failed_count();
    selkie_sim_free(sim);
    return 0;
}
