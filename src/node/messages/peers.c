#include "node/messages/peers.h"

#include "node/core/state.h"

enum { CAPACITY_FIRST = 64 };

struct peer *peers_find(const selkie_node *node, uint32_t slot) {
    return slot < node->messages.peer_capacity ? &node->messages.peers[slot] : NULL;
}

struct peer *peers_find_or_add(selkie_node *node, uint32_t slot) {
    struct messages *messages = &node->messages;
    struct peer *peers =
        node_grow_array(node, messages->peers, &messages->peer_capacity, sizeof *peers, slot, CAPACITY_FIRST);
    if (peers == NULL) {
        return NULL;
    }
    messages->peers = peers;
    return &messages->peers[slot];
}

bool peers_take_messages(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    size_t size;
    if (selkie_inet_same_address(address, node_self(node))) {
        return tags_accept_messages(node->tags.data, node->tags.size);
    }
    const void *data = selkie_member_data(node->engine, address, &size);
    return data != NULL ? tags_accept_messages(data, size) : selkie_find(node->engine, address, &member);
}
