#include "node/messages/peers.h"

#include <string.h>

#include "node/core/state.h"

enum { ROOM_FIRST = 64 };

struct peer *peers_find(const selkie_node *node, uint32_t slot) {
    return slot < node->messages.room ? &node->messages.peers[slot] : NULL;
}

struct peer *peers_at(selkie_node *node, uint32_t slot) {
    struct messages *messages = &node->messages;
    uint32_t room = messages->room == 0 ? ROOM_FIRST : messages->room;
    while (slot >= room) {
        room *= 2;
    }
    if (room > messages->room) {
        struct peer *larger = node_allocate(node, room * sizeof *larger);
        if (larger == NULL) {
            return NULL;
        }
        memset(larger, 0, room * sizeof *larger);
        if (messages->peers != NULL) {
            memcpy(larger, messages->peers, messages->room * sizeof *larger);
        }
        node_release(node, messages->peers, messages->room * sizeof *larger);
        messages->peers = larger;
        messages->room = room;
    }
    return &messages->peers[slot];
}

bool peers_take_messages(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    size_t size;
    if (selkie_inet_same_address(address, node_self(node))) {
        return node->host.message != NULL;
    }
    const void *data = selkie_member_data(node->engine, address, &size);
    return data != NULL ? tags_take_messages(data, size) : selkie_find(node->engine, address, &member);
}
