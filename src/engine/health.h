/* The local health score (P10), which selkie_awareness returns. 0 is healthy, and awareness_max is the worst score. A
 * slow member receives Acks late and would suspect healthy members, so a higher score gives our probes more time. */
#ifndef SELKIE_ENGINE_HEALTH_H
#define SELKIE_ENGINE_HEALTH_H

#include "engine/state.h"

/* Decrease the score by 1, or increase it by `by`. The score stays between 0 and awareness_max (P10.1). */
void health_decrease_score(selkie *engine);
void health_increase_score(selkie *engine, uint64_t by);

/* Clamps the score to awareness_max after a change of the configuration. */
void health_clamp_score(selkie *engine);

/* Returns duration_us * (score + 1), saturating at UINT64_MAX (P10.4). */
uint64_t health_scale(uint64_t duration_us, unsigned score);

#endif
