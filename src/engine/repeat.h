/* The four timers that repeat while we are Connected: ProbeRandomMember, and those of the three periodic tasks. */
#ifndef SELKIE_ENGINE_REPEAT_H
#define SELKIE_ENGINE_REPEAT_H

#include "engine/timer.h"

/* In an engine with max_members, at most REPEATS_MAX timers of each kind are pending (P19.7). There can be several,
 * because the runtime keeps stale timers until they fire. */
enum { REPEATS_MAX = 8, REPEAT_KINDS = 4 };

struct repeat {
    uint32_t pending_timers;

    /* A timer of this kind was deferred, because REPEATS_MAX stale timers are pending. It is scheduled when one of them
     * fires, provided that the timer epoch has not changed again. */
    bool deferred;
    uint32_t deferred_epoch;
};

struct repeats {
    struct repeat kinds[REPEAT_KINDS];

    /* PeriodicAnnounceDown was scheduled while we were Disconnected (P5.11). That timer is valid only while the timer
     * epoch is unchanged. */
    bool announcing_while_disconnected;
    uint32_t announcing_epoch;
};

/* Schedules all repeating timers that are configured (P5.5). Skips PeriodicAnnounceDown if it is already pending
 * (P5.12). */
void schedule_repeating_timers(selkie *engine);

/* Schedules PeriodicAnnounceDown while we are Disconnected. Returns false if that task is turned off. */
bool start_announcing_while_disconnected(selkie *engine);

/* Returns true if the timer of start_announcing_while_disconnected is pending and not stale. */
bool is_announcing_while_disconnected(const selkie *engine);

/* Schedules the timer of this kind after its period. Returns false if its task is turned off. */
bool repeat_after_period(selkie *engine, enum timer_kind kind);

/* Records that a repeating timer has fired. If it is stale, it makes way for a deferred timer of its kind. */
void repeat_timer_fired(selkie *engine, enum timer_kind kind, bool stale);

#endif
