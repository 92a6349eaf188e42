/* What the member list and the member data say about the stores of other members (P39.12). */
#ifndef SELKIE_NODE_KV_PEERS_H
#define SELKIE_NODE_KV_PEERS_H

#include "selkie/node.h"

enum kv_peer_kind {
    KV_PEER_UNKNOWN, /* its data has not arrived */
    KV_PEER_WITHOUT_STORE,
    KV_PEER_LEGACY, /* it has the store of version 0.3 */
    KV_PEER_CURRENT
};

struct kv_peer {
    enum kv_peer_kind kind;
    bool is_stalled, is_file_aside, is_incomplete;
};

struct kv_peer kv_peer_of(const selkie_node *node, const void *identity);

/* Puts our state into our member data, if it differs from kv.announced. Returns 0 or NO_MEMORY. */
int kv_peers_announce(selkie_node *node);

/* Returns true if another member with exactly this identity is alive or suspect, and then fills in *member. */
bool kv_find_active(const selkie_node *node, const struct selkie_inet *identity, struct selkie_member *member);

/* Iterates over the members that are alive or suspect, and that have or may have a store, like selkie_next. */
bool kv_next_active(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_member *member);

/* Iterates over the members that are alive, and have the store of this version. */
bool kv_next_alive(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_inet *identity);

/* Compares two identities like strcmp. The older member is the lower one. */
int kv_compare_ages(const void *one, const void *other);

#endif
