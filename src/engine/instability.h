/* Reasons to doubt that a silent member crashed: it may be the network, or we. Then a suspicion lasts its usual time. The
 * engine has no clock, so this is counted in probe cycles. */
#ifndef SELKIE_ENGINE_DOUBT_H
#define SELKIE_ENGINE_DOUBT_H

#include "selkie/selkie.h"

enum {
    DOUBT_FAILURES = 8,     /* probe cycles for which we remember how many members failed */
    DOUBT_REFUTATIONS = 300 /* probe cycles for which we remember refutations, at least */
};

struct doubt {
    uint32_t failed[DOUBT_FAILURES];  /* members that failed, by probe cycle */
    uint32_t refuted, refuted_before; /* refutations in this period of DOUBT_REFUTATIONS cycles, and in the last one */
};

/* A probe cycle begins, a member failed, or the one in this slot refuted. */
void doubt_next_cycle(selkie *engine);
void doubt_member_failed(selkie *engine);
void doubt_member_refuted(selkie *engine, uint32_t slot);

/* Returns true if the silence of the member in this slot may have another reason than a crash. */
bool doubt_crash(const selkie *engine, uint32_t slot);

#endif
