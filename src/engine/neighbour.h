/* Our neighbour is the Alive member whose identity hash follows ours (P6.19). All members compute the same hashes, so
 * they form a ring in which every member is the neighbour of another. Each member probes its neighbour regularly. A
 * crash is thus noticed soon, even if the random probe order happens to skip the member for a while. The neighbour is
 * also one of the receivers of early gossip, so a new update misses no member (P15.5).
 *
 * The *data rings* order the same members in other ways, and carry the changes of member data (P18.13). If each member
 * sends a change to its neighbour on each ring, each member also receives it once on each ring. */
#ifndef SELKIE_ENGINE_NEIGHBOUR_H
#define SELKIE_ENGINE_NEIGHBOUR_H

#include "selkie/selkie.h"

struct neighbour {
    uint32_t slot;      /* the nearest member found so far, or SELKIE_NO_SLOT */
    uint64_t distance;  /* its hash minus ours, modulo 2^64 */
    uint32_t next_slot; /* the search has covered all slots below this one */
};

enum { DATA_RINGS = 8 }; /* with six, packet loss too often leaves a member without any copy of a change */

/* Our neighbour on one data ring. These are in struct data, so they cost an engine without member data nothing. */
struct data_neighbour {
    uint32_t slot;     /* the nearest member found so far, or SELKIE_NO_SLOT */
    uint32_t distance; /* the top half of its distance */
};

/* Restarts the search. Needed when our identity or the configuration changes, and when member data begins. */
void neighbour_reset(selkie *engine);

/* Updates the neighbour after a change of the member in this slot. If that member is the neighbour on any ring, the
 * search restarts, and the other rings keep their neighbours. */
void neighbour_member_changed(selkie *engine, uint32_t slot);

/* Searches at most 1,000 further slots, for all rings together. In a larger table, each neighbour is the nearest member
 * found so far until the search is complete. */
void neighbour_continue_search(selkie *engine);

/* Continues the search, and returns the slot of the neighbour that we probe, or SELKIE_NO_SLOT if there is none. */
uint32_t neighbour_find(selkie *engine);

#endif
