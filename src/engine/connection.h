/* The connection state (Disconnected, Connected or Undead), and the timer epoch. */
#ifndef SELKIE_ENGINE_CONNECTION_H
#define SELKIE_ENGINE_CONNECTION_H

#include "engine/state.h"

/* Switches from Connected to Disconnected, or back. Only connection_adjust calls it. */
void connection_change(selkie *engine);

/* P5.2: becomes Connected if we are Disconnected and know an active member, or Disconnected if we are Connected and
 * know none. The state Undead does not change. */
static inline void connection_adjust(selkie *engine) {
    bool has_others = engine->members.active_count > 0;
    if (engine->connection == (has_others ? SELKIE_DISCONNECTED : SELKIE_CONNECTED)) {
        connection_change(engine);
    }
}

/* Becomes Undead, because our own identity is Down (P5.7). */
void connection_become_undead(selkie *engine);

/* Becomes Disconnected with incarnation 0, without a notification. Used when we take a new identity (P21.6) or reuse
 * one that was Down (P21.9). */
void connection_reset(selkie *engine);

/* Starts a new timer epoch. That makes the current probe, all suspicions and the pending timers stale. RemoveDown and
 * Join ignore the epoch. */
void connection_new_epoch(selkie *engine);

/* Runs at the end of each API call. Reconnects after a rejoin. If the call left us Disconnected, starts the timers that
 * look for other members. */
void connection_end_call(selkie *engine);

#endif
