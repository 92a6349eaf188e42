/* Iterates over the elections across time slices (http/slices.h). Reading an election takes time in proportion to the
 * number of members, so a large cluster needs a slice for each. */
#ifndef SELKIE_AGENT_API_ELECTION_CURSOR_H
#define SELKIE_AGENT_API_ELECTION_CURSOR_H

#include "selkie/node.h"

/* Start with all fields zero. */
struct election_cursor {
    struct selkie_cursor position;
    bool has_previous;
    char previous[SELKIE_NODE_ELECTION_NAME_MAX + 1];
};

/* Like selkie_node_next_election, but returns no election twice if another one is added between two calls. */
bool election_cursor_next(const selkie_node *node, struct election_cursor *cursor, struct selkie_node_election *state);

#endif
