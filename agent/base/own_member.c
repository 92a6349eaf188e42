#include "agent/base/own_member.h"

/* A node always lists itself, and first. */
struct selkie_node_member own_member(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self;
    (void)selkie_node_next(node, &cursor, &self);
    return self;
}

struct selkie_inet own_address(const selkie_node *node) {
    return *(const struct selkie_inet *)selkie_identity(selkie_node_engine(node));
}
