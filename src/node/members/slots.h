/* Per-member state, indexed by the member's slot in the engine. Each part belongs to the file that defines its type,
 * and other files use that file's functions. The parts share one array, so that a member has all of them or none. */
#ifndef SELKIE_NODE_MEMBERS_SLOTS_H
#define SELKIE_NODE_MEMBERS_SLOTS_H

#include "node/members/changes.h"
#include "node/members/history.h"
#include "node/members/name_index.h"
#include "node/members/rtt.h"
#include "node/members/summary.h"

struct member_slot {
    struct member_history history;
    struct member_rtt rtt;
    struct name_entry name;
    struct reported_member reported;
    struct data_summary summary;
    bool is_replaced; /* see duplicate_names.h */
};

struct slots {
    struct member_slot *items;
    uint32_t capacity;
};

/* Returns NULL if the array does not have this slot yet. */
struct member_slot *slots_find(const selkie_node *node, uint32_t slot);

/* Grows the array if necessary, which invalidates pointers into it. Returns NULL if there is no memory. */
struct member_slot *slots_reserve(selkie_node *node, uint32_t slot);

void slots_free(selkie_node *node);

#endif
