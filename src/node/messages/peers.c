#include "node/messages/peers.h"

#include "node/core/state.h"

enum { CAPACITY_FIRST = 64 };

struct peer *peers_find(const selkie_node *node, uint32_t slot) {
    return slot < node->messages.peer_capacity ? &node->messages.peers[slot] : NULL;
}

struct peer *peers_at(selkie_node *node, uint32_t slot) {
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
        return node_accepts_messages(node);
    }
    const void *data = selkie_member_data(node->engine, address, &size);
    return data != NULL ? tags_accept_messages(data, size) : selkie_find(node->engine, address, &member);
}

/* ---- Availability ---- */

/* A reason that a later version adds counts as leaving, which only moves keys. */
enum availability availability_of(const selkie_node *node, const struct selkie_inet *address) {
    size_t size;
    uint8_t value = AVAILABLE;
    const void *data = selkie_member_data(node->engine, address, &size);
    if (data != NULL) {
        struct selkie_reader reader = tags_read_section(data, size, SECTION_AVAILABILITY);
        selkie_get_u8(&reader, &value);
    }
    return value < AVAILABILITY_LEAVING ? (enum availability)value : AVAILABILITY_LEAVING;
}

int availability_publish(selkie_node *node, enum availability availability) {
    const uint8_t value = (uint8_t)availability;
    if (availability == availability_of(node, node_self(node))) {
        return 0;
    }
    int error = tags_set_section(node, SECTION_AVAILABILITY, &value, availability != AVAILABLE ? sizeof value : 0);
    if (error == 0) {
        node->messages.is_unavailable = availability != AVAILABLE;
        node_check(node, selkie_gossip(node->engine));
    }
    return error;
}
