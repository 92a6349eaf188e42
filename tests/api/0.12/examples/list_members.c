/* Joins the cluster "demo", prints its members, and leaves. */
#include "selkie/thread.h"
#include <err.h>
#include <stdio.h>

int main(int argc, char **argv) {
    if (argc != 4)
        errx(2, "usage: list_members KEY_FILE ADDRESS SEEDS");
    struct selkie_node_options node = {.struct_size = sizeof node, .cluster = "demo"};
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3], .node = &node};
    char error[SELKIE_ERRMSG_SIZE];
    selkie_thread *cluster;
    if (selkie_thread_new(&cluster, &options, error) != 0)
        errx(1, "%s", error);

    enum selkie_node_state state = SELKIE_NODE_STATE_JOINING;
    struct selkie_thread_notification *next;
    while (state == SELKIE_NODE_STATE_JOINING && (next = selkie_thread_wait(cluster, SELKIE_S(10))) != NULL) {
        if (next->kind == SELKIE_THREAD_NOTIFY_STATE)
            state = next->state;
        selkie_thread_notification_free(next);
    }
    if (state != SELKIE_NODE_STATE_JOINED)
        errx(1, "no member answered at %s: check the port, the key and the cluster name", argv[3]);

    const struct selkie_members *members = selkie_thread_members(cluster);
    for (size_t i = 1; i < members->count; i++) /* the first member is this program */
        if (members->list[i].status != SELKIE_MEMBER_LEFT)
            printf("%s %s\n", members->list[i].name, selkie_member_status_name(members->list[i].status));
    selkie_members_free(members);
    return selkie_thread_stop(cluster, SELKIE_S(5)) != 0;
}
