#include "agent/api/election_cursor.h"

#include <string.h>

/* The node lists the elections by name. */
bool election_cursor_next(const selkie_node *node, struct election_cursor *cursor, struct selkie_node_election *state) {
    do {
        if (!selkie_node_next_election(node, &cursor->position, state)) {
            return false;
        }
    } while (cursor->has_previous && strcmp(state->name, cursor->previous) <= 0);
    cursor->has_previous = true;
    memcpy(cursor->previous, state->name, sizeof cursor->previous);
    return true;
}
