/* Joins a cluster through seeds. */
#ifndef SELKIE_ENGINE_JOIN_H
#define SELKIE_ENGINE_JOIN_H

#include "engine/identity.h"
#include "engine/timer.h"

enum { JOIN_TIMERS = 2 }; /* the most timers in flight */

struct join {
    unsigned char *seeds; /* their identities, one after the other */
    size_t capacity;      /* the size of that memory */
    uint32_t count;
    uint64_t delay_us;         /* before the next attempt */
    uint64_t pending_delay_us; /* the length of the current pause, if `waiting` */
    bool waiting;              /* the timer with this `serial` is in flight; others are outdated */
    uint32_t serial;
    uint32_t timers; /* timers in flight, including outdated ones */
};

/* Allocates memory for SELKIE_SEEDS_MAX seeds, for an engine that cannot allocate later. Returns false if there is
 * none. */
bool join_reserve(selkie *engine);
size_t join_bytes(const struct selkie_identity_type *type);
void join_free(selkie *engine);

/* Replaces the seeds, and announces to the new ones. */
int join_seeds(selkie *engine, const void *identities, size_t count);

/* Starts again with short pauses, after we lost all other members or changed our identity. */
void join_reset_backoff(selkie *engine);

/* A member left or failed. If it is a seed, we announce to it until it is back. */
void join_on_member_down(selkie *engine, const void *identity);

void join_timeout(selkie *engine, const struct timer *timer);

/* Starts again after all timers were lost. */
void join_restart_timers(selkie *engine);

#endif
