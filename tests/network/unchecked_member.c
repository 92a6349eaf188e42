/* A member that skips the checks of its own rights and name: `unchecked_member CREDENTIAL ADDRESS SEED ACTION`.
 *
 * It joins the agents of slow_site_credentials.py, which must refuse the action. It repeats the action until SIGTERM,
 * because agents limit the rate of their log lines. It exits with status 1 if its own node refuses the first attempt. */
#include "node/core/state.h"
#include "node/credentials/trust.h"
#include "selkie/uv.h"

#include <err.h>
#include <string.h>

#define ELECTION "db"
#define FLAG "flags/checkout"

enum { REPEAT_MS = 300 };

static int set_flag(selkie_node *node) {
    const struct selkie_kv_entry flag = {.struct_size = sizeof flag, .key = FLAG, .value = "off", .value_size = 3};
    return selkie_node_kv_set(node, &flag);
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

static const struct action {
    const char *name;
    int (*attempt)(selkie_node *node);
} actions[] = {{"set", set_flag},          {"delete", delete_flag}, {"hand-over", hand_over},
               {"raise-term", raise_term}, {"vote", vote},          {"register", register_service},
               {"event", send_event},      {"name", take_name},     {"key", install_key}};

static selkie_uv member;
static const struct action *action;
static bool has_acted, is_leaving;

static bool is_ready(const selkie_node *node) {
    struct selkie_node_election election;
    return selkie_node_kv_is_synced(node) && selkie_node_election(node, ELECTION, &election) && election.term != 0;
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
