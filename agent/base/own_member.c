#include "agent/base/own_member.h"

#include "cli/human.h"
#include "selkie/private/members.h"

/* A node always lists itself, and first. */
struct selkie_node_member own_member(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self;
    (void)selkie_node_next(node, &cursor, &self);
    return self;
}

const char *own_data_limit_text(const selkie_node *node) {
    static char text[HUMAN_TEXT_SIZE];
    return human_count(text, selkie_data_limit(selkie_node_engine(node)));
}

struct selkie_row own_row(const selkie_node *node) {
    const struct selkie_inet address = own_address(node);
    return selkie_node_row(node, &address);
}

struct selkie_inet own_address(const selkie_node *node) {
    return *(const struct selkie_inet *)selkie_identity(selkie_node_engine(node));
}
