/* The connection state, and the timer epoch that makes timers stale. */
#ifndef SELKIE_ENGINE_CONNECTION_H
#define SELKIE_ENGINE_CONNECTION_H

#include "engine/state.h"

/* Becomes connected or disconnected, to match the number of active members. */
void connection_change(selkie *engine);
static inline void connection_adjust(selkie *engine) {
    bool has_others = engine->members.active > 0;
    if (engine->connection == (has_others ? SELKIE_DISCONNECTED : SELKIE_CONNECTED)) {
        connection_change(engine);
    }
}

/* Our identity is down. */
void connection_become_undead(selkie *engine);

/* Becomes disconnected without a notification, because we have a new identity or use the old one again. */
void connection_reset(selkie *engine);

/* Makes all timers in flight stale, except those that ignore the timer epoch. */
void connection_new_epoch(selkie *engine);

/* Runs at the end of each call: connects again after a rejoin, and keeps looking for other members while there are
 * none. */
void connection_end_call(selkie *engine);

#endif
