/* Reads the node's own state, for the checkers. */
#include "inside.h"

#include "node/core/state.h"

size_t inside_waiting_bytes(const selkie_node *node) {
    return node->pairwise.started.waiting_bytes;
}

size_t inside_unconfirmed_sessions(const selkie_node *node) {
    return node->pairwise.answered.by_hello.count;
}

unsigned inside_availability(const selkie_node *node, const struct selkie_inet *address) {
    return availability_of(node, address);
}

bool inside_is_revoked(const selkie_node *node, uint32_t slot) {
    return signed_data_is_revoked(node, slot);
}
