/* Reads the node's own state, for the checkers. */
#include "inside.h"

#include "node/core/state.h"

size_t inside_waiting_bytes(const selkie_node *node) {
    return node->pairwise.started.waiting_bytes;
}

size_t inside_unconfirmed_sessions(const selkie_node *node) {
    return node->pairwise.answered.by_hello.count;
}
