/* Our neighbour is the Alive member whose identity hash follows ours (P6.19). All members compute the same hashes, so
 * they form a ring in which every member is the neighbour of another. Each member probes its neighbour regularly. A
 * crash is thus noticed soon, even if the random probe order happens to skip the member for a while. */
#ifndef SELKIE_ENGINE_NEIGHBOUR_H
#define SELKIE_ENGINE_NEIGHBOUR_H

#include "selkie/selkie.h"

struct neighbour {
    uint32_t slot;      /* the nearest member found so far, or SELKIE_NO_SLOT */
    uint64_t distance;  /* its hash minus ours, modulo 2^64 */
    uint32_t next_slot; /* the search has covered all slots below this one */
};

/* Restarts the search. Needed when our identity or the configuration changes. */
void neighbour_reset(selkie *engine);

/* Updates the neighbour after a change of the member in this slot. If that member is the neighbour, the search
 * restarts. */
void neighbour_member_changed(selkie *engine, uint32_t slot);

/* Returns the slot of our neighbour, or SELKIE_NO_SLOT if there is none. Each call searches at most 1,000 slots. In a
 * larger table, the result is the nearest member found so far until the search is complete. */
uint32_t neighbour_find(selkie *engine);

#endif
