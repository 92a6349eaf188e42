/* The tree of the members that have the store. Each member chooses a parent that is older than itself, so there is no
 * cycle and no election, however much the member lists differ. */
#ifndef SELKIE_NODE_KV_TOPOLOGY_H
#define SELKIE_NODE_KV_TOPOLOGY_H

#include "node/kv/link.h"

struct kv_topology {
    uint64_t review_at;
    struct selkie_inet avoided; /* the last parent that refused us or was silent */
    uint64_t avoided_until;

    /* About the other members that may have the store and are alive or suspect, as of the last review. */
    bool is_alone, is_oldest;
    uint64_t since; /* when is_alone last changed */
};

/* Announces the store in our member data. Returns 0 or NO_MEMORY. */
int kv_topology_init(selkie_node *node);

bool kv_has_store(const selkie_node *node, const struct selkie_member *member);

/* Also returns true while the member's data has not arrived. */
bool kv_may_have_store(const selkie_node *node, const struct selkie_member *member);

bool kv_is_older(const struct selkie_inet *one, const struct selkie_inet *other);

/* Iterates over the members with the store that are alive, like selkie_next. */
bool kv_next_alive(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_inet *identity);

/* Returns a random number below `count`. */
uint32_t kv_random_below(const selkie_node *node, uint32_t count);

/* The member list has changed. */
void kv_topology_review_soon(selkie_node *node);

/* This link was refused or is silent. If it leads to our parent, the next parent is another member. */
void kv_topology_avoid(selkie_node *node, const struct kv_link *link);

/* Timer. */
void kv_topology_run(selkie_node *node);

#endif
