/* The periodic tasks: PeriodicAnnounce, PeriodicAnnounceDown and PeriodicGossip. */
#ifndef SELKIE_ENGINE_PERIODIC_H
#define SELKIE_ENGINE_PERIODIC_H

#include "engine/state.h"

/* Handles the timer of a periodic task (P15). */
void periodic_task(selkie *engine, enum timer_kind kind, bool stale);

/* Runs at the end of each API call. If the call queued an update, sends the next periodic Gossip now instead of waiting
 * for its timer (P15.5). */
void gossip_new_updates(selkie *engine);

#endif
