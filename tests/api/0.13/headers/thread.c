/* What version 0.13 has gained: the list of peers, and tags that change together. */
#define _POSIX_C_SOURCE 200809L
#define SELKIE_NO_DEPRECATED
#include "selkie/thread.h"
#include "check.h"

#include <string.h>

#define LONG_US SELKIE_S(100)

static selkie_thread *start(const char *name, const char *seeds) {
    char error[SELKIE_ERRMSG_SIZE];
    struct selkie_node_options node = {.struct_size = sizeof node, .name = name};
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .seeds = seeds, .node = &node};
    selkie_thread *thread;
    CHECK(selkie_thread_new(&thread, &options, error) == 0);
    return thread;
}

static void wait_for(selkie_thread *thread, enum selkie_node_change change) {
    for (bool has_come = false; !has_come;) {
        struct selkie_thread_notification *next = selkie_thread_wait(thread, LONG_US);
        CHECK(next != NULL);
        has_come = next->kind == SELKIE_THREAD_NOTIFY_MEMBER && next->change == change;
        selkie_thread_notification_free(next);
    }
}

static int set_tags(selkie_node *node, void *ctx) {
    (void)ctx;
    CHECK(selkie_node_set_tags(node, "refused=1\0=2\0") == SELKIE_NODE_E_INVALID);
    return selkie_node_set_tags(node, "host=a\0port=80\0removed=1\0removed\0");
}

static int check_tags_of_peer(selkie_node *node, void *ctx) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member peer;
    (void)ctx;
    CHECK(selkie_node_next_peer(node, &cursor, &peer));
    CHECK(strcmp(selkie_node_tag(&peer, "host"), "a") == 0 && strcmp(selkie_node_tag(&peer, "port"), "80") == 0);
    CHECK(selkie_node_tag(&peer, "refused") == NULL && selkie_node_tag(&peer, "removed") == NULL);
    CHECK(!selkie_node_next_peer(node, &cursor, &peer));
    return 0;
}

int main(void) {
    char seed[SELKIE_INET_TEXT_SIZE];
    selkie_thread *first = start("first", NULL);
    const struct selkie_members *members = selkie_thread_members(first);
    selkie_thread *second = start("second", selkie_inet_format(&members->list[0].address, seed));
    selkie_members_free(members);

    wait_for(first, SELKIE_NODE_JOINED);
    const struct selkie_members *peers = selkie_thread_peers(first);
    CHECK(peers != NULL && peers->count == 1 && strcmp(peers->list[0].name, "second") == 0);
    selkie_members_free(peers);

    CHECK(selkie_thread_call(second, set_tags, NULL) == 0);
    wait_for(first, SELKIE_NODE_UPDATED);
    CHECK(selkie_thread_call(first, check_tags_of_peer, NULL) == 0);

    CHECK(selkie_thread_stop(second, LONG_US) == 0);
    wait_for(first, SELKIE_NODE_LEFT);
    peers = selkie_thread_peers(first);
    CHECK(peers != NULL && peers->count == 0);
    selkie_members_free(peers);
    CHECK(selkie_thread_stop(first, LONG_US) == 0);
    return 0;
}
