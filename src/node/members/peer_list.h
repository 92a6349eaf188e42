/* The *peers* are the other members that the host knows as live, with the data that was reported to it (P31.68). The
 * engine drops a member's data at a restart, before the restart is reported. So each peer has a copy of its labels.
 * changes.c decides who is a peer. */
#ifndef SELKIE_NODE_MEMBERS_PEER_LIST_H
#define SELKIE_NODE_MEMBERS_PEER_LIST_H

#include "selkie/node.h"

struct peer_labels {
    size_t size; /* of the allocation */
    const char *name, *tags, *services, *certified_name;
    bool has_data; /* false: the peer was reported without its member data (P31.46), and is not listed yet */
    char strings[];
};

/* Returns NULL if there is no memory. */
struct peer_labels *peer_labels_new(selkie_node *node, const struct selkie_node_member *member, bool has_data);
void peer_labels_free(selkie_node *node, struct peer_labels *labels);

/* Makes the member in this reserved slot a peer, and takes ownership of its labels. With NULL, it is no peer. */
void peer_list_set(selkie_node *node, uint32_t slot, struct peer_labels *labels);

/* Returns NULL if the member in this slot is no peer. */
struct peer_labels *peer_list_find(const selkie_node *node, uint32_t slot);

void peer_list_free(selkie_node *node);

#endif
