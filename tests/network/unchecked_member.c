/* A member that skips the checks of its own rights and name: `unchecked_member CREDENTIAL ADDRESS SEED ACTION`.
 *
 * It joins the agents of a test, which must refuse the action. It repeats the action until SIGTERM, because agents limit
 * the rate of their log lines. It exits with status 1 if its own node refuses the first attempt. */
#include "node/core/state.h"
#include "node/credentials/trust.h"
#include "node/kv/store.h"
#include "selkie/private/kv.h"
#include "selkie/uv.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ELECTION "db"
#define FLAG "flags/checkout"

enum { REPEAT_MS = 300 };

static int set_flag(selkie_node *node) {
    const struct selkie_kv_entry flag = {.struct_size = sizeof flag, .key = FLAG, .value = "off", .value_size = 3};
    return selkie_node_kv_set_reserved(node, &flag);
}

static int delete_flag(selkie_node *node) {
    return selkie_node_kv_delete(node, FLAG, false);
}

static int hand_over(selkie_node *node) {
    return selkie_node_transfer_leader(node, ELECTION, NULL);
}

static int raise_term(selkie_node *node) {
    return selkie_node_raise_election_term(node, ELECTION, SELKIE_NODE_RAISED_TERM_MAX);
}

static int vote(selkie_node *node) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = ELECTION, .quorum = 1};
    return selkie_node_join_election(node, &options);
}

static int register_service(selkie_node *node) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "db"};
    selkie_inet_set_port(&instance.address, 6379);
    return selkie_node_set_instance(node, &instance);
}

static int send_event(selkie_node *node) {
    return selkie_node_send_event(node, "deploy", "", 0);
}

static int take_name(selkie_node *node) {
    node->trust->own.name = "db-1";
    return selkie_node_set_tag(node, "weight", "2"); /* which publishes the data again */
}

/* A node sends this query only if it has a shared key itself. */
static int install_key(selkie_node *node) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {0};
    static const char request[] =
        "{\"do\": \"install\", \"key\": \"0000000000000000000000000000000000000000000000000000000000000001\"}";
    const struct selkie_node_query query = {
        .struct_size = sizeof query, .name = "selkie:keys", .payload = request, .payload_size = strlen(request)};
    uint64_t number;
    const int error = selkie_node_add_key(node, key);
    return error != 0 ? error : selkie_node_send_query(node, &query, &number);
}

/* Writes the ephemeral entry for the instance `id` of a service (P31.53), as that of `owner`, whatever the limits are. */
static int write_record(selkie_node *node, const struct selkie_inet *owner, const char *service, const char *id,
                        const char *value, size_t size) {
    char key[SELKIE_KV_KEY_MAX + 1];
    uint64_t hash = UINT64_C(0xcbf29ce484222325); /* FNV-1a */
    for (const char *at = id; *at != '\0'; at++) {
        hash = (hash ^ (unsigned char)*at) * UINT64_C(0x100000001b3);
    }
    snprintf(key, sizeof key, "selkie/services/%s/%016" PRIx64, service, hash);
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = key, .value = value, .value_size = size, .is_ephemeral = true};
    struct selkie_inet *identity = (struct selkie_inet *)node_self(node);
    const struct selkie_inet self = *identity;
    node->kv->own.identity = *identity = *owner;
    const int error = selkie_node_kv_set_reserved(node, &entry);
    node->kv->own.identity = *identity = self;
    return error;
}

/* With port 80 and no lists. The last zero of the text ends the reason for draining. */
#define RECORD(id, service) "\1\0\0\0\0\0\x50\0\1\0\1\0" id "\0" service "\0\0"
#define WRITE_RECORD(node, owner, service, id, value) write_record(node, owner, service, id, value, sizeof(value))

/* Only the last record is valid. The other members have the instance "theirs" of web. */
static int write_bad_records(selkie_node *node) {
    const struct selkie_inet *self = node_self(node);
    struct selkie_node_member other;
    int error = 0;
    for (struct selkie_cursor cursor = {0}; selkie_node_next(node, &cursor, &other);) {
        if (!other.is_self) {
            error |= WRITE_RECORD(node, &other.address, "web", "theirs", RECORD("theirs", "web"));
            error |= WRITE_RECORD(node, &other.address, "web", "forged", RECORD("forged", "web"));
        }
    }
    error |= WRITE_RECORD(node, self, "web", "theirs", "\1\xff");
    error |= write_record(node, self, "web", "cut", RECORD("cut", "web"), sizeof RECORD("cut", "web") - 1);
    error |= WRITE_RECORD(node, self, "web", "\xff", RECORD("\xff", "web"));
    error |= WRITE_RECORD(node, self, "web", "misplaced", RECORD("misplaced", "db"));
    error |= WRITE_RECORD(node, self, "db", "unallowed", RECORD("unallowed", "db"));
    return error | WRITE_RECORD(node, self, "web", "valid", RECORD("valid", "web"));
}

/* Writes 400 KB in all, and ends with small records, which fill the gaps. */
static int flood_records(selkie_node *node) {
    static const char value[4000];
    static unsigned number;
    int error = 0;
    for (; number < 150; number++) {
        char id[16];
        snprintf(id, sizeof id, "%u", number);
        error |= write_record(node, node_self(node), "web", id, value, number < 100 ? sizeof value : 1);
    }
    return error;
}

static const struct action {
    const char *name;
    int (*attempt)(selkie_node *node);
} actions[] = {{"set", set_flag},        {"delete", delete_flag},
               {"hand-over", hand_over}, {"raise-term", raise_term},
               {"vote", vote},           {"register", register_service},
               {"event", send_event},    {"name", take_name},
               {"key", install_key},     {"bad-records", write_bad_records},
               {"flood", flood_records}};

static selkie_uv member;
static const struct action *action;
static bool has_acted, is_leaving;

static bool is_ready(const selkie_node *node) {
    struct selkie_node_election election;
    const bool needs_election = action->attempt != write_bad_records && action->attempt != flood_records;
    return selkie_node_kv_is_synced(node) &&
           (!needs_election || (selkie_node_election(node, ELECTION, &election) && election.term != 0));
}

static void on_timer(uv_timer_t *timer) {
    if (is_leaving) {
        uv_stop(timer->loop);
    } else if (has_acted || is_ready(member.node)) {
        member.node->trust->own.rights = "all";
        const int error = action->attempt(member.node);
        if (error != 0 && !has_acted) {
            errx(1, "%s: %s", action->name, selkie_node_strerror(error));
        }
        has_acted = true;
    }
}

static void on_signal(uv_signal_t *handle, int number) {
    (void)number;
    (void)selkie_node_leave(member.node, SELKIE_MS(REPEAT_MS));
    is_leaving = true;
    uv_timer_again(handle->data);
}

int main(int argc, char **argv) {
    for (size_t i = 0; argc == 5 && i < sizeof actions / sizeof *actions; i++) {
        action = strcmp(actions[i].name, argv[4]) == 0 ? &actions[i] : action;
    }
    if (action == NULL) {
        errx(2, "usage: unchecked_member CREDENTIAL ADDRESS SEED ACTION");
    }
    const struct selkie_node_options node = {.struct_size = sizeof node, .kv_size = SELKIE_KV_SIZE_DEFAULT};
    const struct selkie_uv_options options = {
        .struct_size = sizeof options, .node = &node, .credential_file = argv[1], .bind = argv[2], .seeds = argv[3]};
    uv_loop_t *loop = uv_default_loop();
    if (selkie_uv_init(loop, &member) != 0 || selkie_uv_start(&member, &options) != 0) {
        errx(1, "%s", selkie_uv_errmsg(&member));
    }
    uv_timer_t timer;
    uv_signal_t terminate = {.data = &timer};
    uv_timer_init(loop, &timer);
    uv_timer_start(&timer, on_timer, REPEAT_MS, REPEAT_MS);
    uv_signal_init(loop, &terminate);
    uv_signal_start(&terminate, on_signal, SIGTERM);
    uv_run(loop, UV_RUN_DEFAULT);
    return 0;
}
