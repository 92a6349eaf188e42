/* The four timers that repeat while we are connected: for probing, and for three periodic tasks. */
#ifndef SELKIE_ENGINE_REPEAT_H
#define SELKIE_ENGINE_REPEAT_H

#include "engine/timer.h"

/* The most timers of one kind in flight in a bounded engine. There can be several, because stale ones stay with the
 * runtime until they are due. */
enum { REPEATS_MAX = 8, REPEAT_KINDS = 4 };

struct repeats {
    uint32_t pending[TIMER_KINDS];

    /* A timer of this kind could not be submitted, because REPEATS_MAX stale ones are in flight. It is submitted when
     * one of them comes back, if this is still the engine's timer epoch. */
    bool deferred[TIMER_KINDS];
    uint32_t deferred_epoch[TIMER_KINDS];

    /* PeriodicAnnounceDown was started while we were disconnected. It runs if this is still the engine's timer
     * epoch. */
    bool while_disconnected;
    uint32_t while_disconnected_epoch;
};

/* Submits all configured timers. PeriodicAnnounceDown is skipped if it already runs. */
void repeat_all(selkie *engine);

/* Submits PeriodicAnnounceDown while we are not connected. Returns false if it is not configured. */
bool repeat_while_disconnected(selkie *engine);

/* Returns true if that timer runs, with the current timer epoch. */
bool is_repeating_while_disconnected(const selkie *engine);

/* Submits a timer again. Returns false if its task is no longer configured. */
bool repeat_timer(selkie *engine, enum timer_kind kind);

/* A timer came back from the runtime. */
void repeat_timer_fired(selkie *engine, enum timer_kind kind, bool stale);

#endif
