/* Our health, which selkie_awareness returns: 0 is healthy. The higher it is, up to awareness_max, the more time our
 * probes get. */
#ifndef SELKIE_ENGINE_HEALTH_H
#define SELKIE_ENGINE_HEALTH_H

#include "engine/state.h"

void health_decrease_score(selkie *engine);
void health_increase_score(selkie *engine, uint64_t by);

/* Limits the score to awareness_max, which may have changed. */
void health_clamp_score(selkie *engine);

/* Returns a duration that grows with the score: duration_us at 0, twice as long at 1, and so on. */
uint64_t health_scale(uint64_t duration_us, unsigned score);

#endif
