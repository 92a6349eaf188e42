/* Detects instability: evidence that the network or this member is at fault, and not the silent suspect (P7.33). A
 * suspicion does not expire early while there is such evidence. The engine has no clock, so time is counted in probe
 * cycles. */
#ifndef SELKIE_ENGINE_INSTABILITY_H
#define SELKIE_ENGINE_INSTABILITY_H

#include "selkie/selkie.h"

enum {
    FAILURE_WINDOW = 8,     /* failures are remembered for this many probe cycles */
    REFUTATION_WINDOW = 300 /* the length of a refutation window, in probe cycles */
};

struct instability {
    uint32_t
        failures_by_cycle[FAILURE_WINDOW]; /* a ring buffer: the number of members that failed in each probe cycle */
    uint32_t refutations,
        previous_refutations; /* the number of refutations in the current and in the previous window */
};

/* Record that a probe cycle begins, that a member failed, or that the member in this slot refuted a suspicion. */
void instability_next_cycle(selkie *engine);
void instability_count_failure(selkie *engine);
void instability_count_refutation(selkie *engine, uint32_t slot);

/* Returns true if the silence of the member in this slot may have another cause than a crash (P7.33). */
bool is_unstable(const selkie *engine, uint32_t slot);

#endif
