/* Lists its peers, and keeps a set of its own, as a pool of connections would. Start several:
 * `peers cluster.key 127.0.0.1:7000`, and `peers cluster.key 127.0.0.1:7001 127.0.0.1:7000`. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"
#include <err.h>
#include <stdio.h>
#include <stdlib.h>

/* example: list */
static void print_peers(const selkie_node *node) {
    char address[SELKIE_INET_TEXT_SIZE];
    struct selkie_node_member peer;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_peer(node, &cursor, &peer);) {
        const char *role = selkie_node_tag(&peer, "role");
        printf("peer %s, role %s\n", selkie_inet_format(&peer.address, address), role != NULL ? role : "none");
    }
}
/* end: list */

struct connection {
    struct selkie_inet address;
    struct connection *next;
};

static struct connection *pool;

static void connect_to(const struct selkie_node_member *peer) {
    char address[SELKIE_INET_TEXT_SIZE];
    struct connection *connection = malloc(sizeof *connection);
    if (connection == NULL)
        err(1, "malloc");
    *connection = (struct connection){peer->address, pool};
    pool = connection;
    printf("connect %s\n", selkie_inet_format(&peer->address, address));
}

static void disconnect_from(const struct selkie_inet *peer) {
    char address[SELKIE_INET_TEXT_SIZE];
    struct connection **link = &pool;
    while (*link != NULL && !selkie_inet_same_address(&(*link)->address, peer))
        link = &(*link)->next;
    struct connection *connection = *link;
    if (connection == NULL)
        return;
    *link = connection->next;
    free(connection);
    printf("disconnect %s\n", selkie_inet_format(peer, address));
}

/* example: set */
static void update_pool(enum selkie_node_change change, const struct selkie_node_member *other) {
    switch (change) {
    case SELKIE_NODE_JOINED:
    case SELKIE_NODE_RESTARTED:
    case SELKIE_NODE_UPDATED:
        disconnect_from(&other->address); /* does nothing if the pool lacks this IP address and port */
        connect_to(other);
        break;
    case SELKIE_NODE_LEFT:
    case SELKIE_NODE_FAILED:
        disconnect_from(&other->address);
        break;
    default:
        break;
    }
}
/* end: set */

static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *other) {
    const selkie_uv *member = ctx;
    update_pool(change, other);
    print_peers(member->node);
}

int main(int argc, char **argv) {
    if (argc < 3)
        errx(2, "usage: peers KEY_FILE ADDRESS [SEEDS]");
    struct selkie_host host = {.struct_size = sizeof host, .changed = changed};
    struct selkie_node_options node = {.struct_size = sizeof node, .cluster = "demo", .host = &host};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3], .node = &node};
    setvbuf(stdout, NULL, _IOLBF, 0);
    selkie_uv member;
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0)
        errx(1, "%s", selkie_uv_errmsg(&member));
    int error = selkie_node_set_tags(member.node, "role=cache\0zone=a\0");
    if (error != 0)
        errx(1, "%s", selkie_node_strerror(error));
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
