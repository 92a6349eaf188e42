/* Reasons to doubt that a silent member crashed: it may be the network, or we. Then a suspicion lasts its usual time. The
 * engine has no clock, so this is counted in probe cycles. */
#ifndef SELKIE_ENGINE_INSTABILITY_H
#define SELKIE_ENGINE_INSTABILITY_H

#include "selkie/selkie.h"

enum {
    FAILURE_WINDOW = 8,     /* probe cycles for which we remember how many members failed */
    REFUTATION_WINDOW = 300 /* probe cycles for which we remember refutations, at least */
};

struct instability {
    uint32_t failed[FAILURE_WINDOW];  /* members that failed, by probe cycle */
    uint32_t refuted, refuted_before; /* refutations in this period of REFUTATION_WINDOW cycles, and in the last one */
};

/* A probe cycle begins, a member failed, or the one in this slot refuted. */
void instability_next_cycle(selkie *engine);
void instability_count_failure(selkie *engine);
void instability_count_refutation(selkie *engine, uint32_t slot);

/* Returns true if the silence of the member in this slot may have another reason than a crash. */
bool is_unstable(const selkie *engine, uint32_t slot);

#endif
