/* The periodic tasks: announcing, announcing to down members, and gossip. */
#ifndef SELKIE_ENGINE_PERIODIC_H
#define SELKIE_ENGINE_PERIODIC_H

#include "engine/state.h"

/* Handles the timer of a periodic task. */
void periodic_task(selkie *engine, enum timer_kind kind, bool stale);

/* A call ends. If it queued an update, gossips at once, in the place of the next periodic gossip. */
void gossip_new_updates(selkie *engine);

#endif
