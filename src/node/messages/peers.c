#include "node/messages/peers.h"

#include "node/core/state.h"

struct peer *peers_find(const selkie_node *node, uint32_t slot) {
    struct member_row *row = rows_at(node, slot);
    return row != NULL ? &row->channels : NULL;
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
