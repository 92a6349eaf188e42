/* The part of the census that concerns seeds (P45.3). */
#ifndef SELKIE_NODE_CENSUS_SEED_COUNT_H
#define SELKIE_NODE_CENSUS_SEED_COUNT_H

#include "selkie/node.h"

struct target; /* an address of a seed: see join/seeds.h */

bool targets_is_own_address(const selkie_node *node, const struct selkie_inet *address);

/* Returns true while no active member is known at the target. */
bool target_is_missing(const selkie_node *node, const struct target *target);

struct seed_count {
    uint32_t all, answered; /* see `unanswered_seeds` in struct selkie_census */
    uint32_t silent;        /* of the others, those that are on another machine, and whose member has not left */
    uint32_t local;         /* of the answered seeds, those at which only members of this machine are live */
    uint32_t waiting;       /* of the answered seeds, those whose members all wait for seeds themselves (P39.29) */
    uint32_t local_waiting; /* those that are both */
    bool has_remote;        /* a seed may lead to another machine */
    bool has_local;         /* a seed leads to another address of this machine */
    bool has_own;           /* an entry leads only to this node */
    bool has_self;          /* an address of an entry leads to this node */
    bool has_lan;
};

typedef bool seed_predicate(const selkie_node *node, const struct selkie_inet *member);

/* `is_waiting` selects the active members that count as `waiting`. NULL: none does. */
struct seed_count seed_count_take(const selkie_node *node, seed_predicate *is_waiting);

#endif
