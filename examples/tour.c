/* Events, messages and an election on libuv. Start two: `tour cluster.key 127.0.0.1:7000`, and
 * `tour cluster.key 127.0.0.1:7001 127.0.0.1:7000`. They elect a leader, which sends an event and a message.
 * Start at most three: they keep no snapshots, so the quorum of 2 should be a majority. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static void check(int error) {
    if (error != 0)
        errx(1, "%s", selkie_node_strerror(error));
}

static void on_event(void *ctx, const struct selkie_node_event *event) { /* host.event */
    (void)ctx;
    if (strcmp(event->name, "deploy") == 0)
        printf("deploy %s\n", (const char *)event->payload);
}

static int deploy(selkie_node *node, const char *version) {
    return selkie_node_send_event(node, "deploy", version, strlen(version)); /* BUSY: try again in a moment */
}

/* example: messages */
static void on_message(void *ctx, const struct selkie_node_message *message) { /* host.message */
    (void)ctx;
    printf("%s %s\n", message->name, (const char *)message->payload);
}

static int put(selkie_node *node, const char *key, const char *value) {
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .name = "put", .payload = value, .payload_size = strlen(value)};
    return selkie_node_send_to_owner(node, key, strlen(key), "role=cache", &message); /* BUSY: try again in a moment */
}
/* end: messages */

static void start_work(selkie_node *node, uint64_t term) {
    printf("leading in term %" PRIu64 "\n", term);
    check(deploy(node, "v2"));
    check(put(node, "colour", "blue"));
}

static void stop_work(void) {
    puts("not leading");
}

/* example: election */
static void on_election(void *ctx, const struct selkie_node_election *election) { /* host.election */
    const selkie_uv *member = ctx;
    if (strcmp(election->name, "scheduler") != 0)
        return;
    if (election->is_self && !election->must_stop)
        start_work(member->node, election->term);
    else
        stop_work();
}

static int join_election(selkie_node *node) {
    const struct selkie_node_election_options options = {
        .struct_size = sizeof options, .name = "scheduler", .quorum = 2};
    return selkie_node_join_election(node, &options);
}
/* end: election */

static void on_change(void *ctx, enum selkie_node_change change, const struct selkie_node_member *other) {
    char address[SELKIE_INET_TEXT_SIZE];
    (void)ctx;
    printf("%s %s\n", selkie_inet_format(&other->address, address), selkie_node_change_name(change));
}

static void start(uv_loop_t *loop, selkie_uv *member, const char *key_file, const char *bind, const char *seeds) {
    struct selkie_host host = {.struct_size = sizeof host,
                               .changed = on_change,
                               .event = on_event,
                               .message = on_message,
                               .election = on_election};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .key_file = key_file, .bind = bind, .seeds = seeds, .node = &node};
    if (selkie_uv_init(loop, member) != 0 || selkie_uv_start(member, &options) != 0)
        errx(1, "%s", selkie_uv_errmsg(member));
}

int main(int argc, char **argv) {
    if (argc < 3)
        errx(2, "usage: tour KEY_FILE ADDRESS [SEEDS]");
    setvbuf(stdout, NULL, _IOLBF, 0);
    selkie_uv member;
    start(uv_default_loop(), &member, argv[1], argv[2], argv[3]);
    check(selkie_node_set_tag(member.node, "role", "cache"));
    check(join_election(member.node));
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
