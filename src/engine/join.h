/* Joins a cluster through seeds. */
#ifndef SELKIE_ENGINE_JOIN_H
#define SELKIE_ENGINE_JOIN_H

#include "engine/identity.h"
#include "engine/timer.h"

enum { JOIN_TIMERS_MAX = 2 }; /* the maximum number of pending Join timers */

struct join {
    unsigned char *seeds;  /* an array of `seed_count` identities */
    size_t capacity_bytes; /* the allocated size of `seeds`, in bytes */
    uint32_t seed_count;
    uint32_t backoff_us;       /* the backoff delay for the next timer */
    uint32_t latest_delay_us;  /* the delay of the latest timer */
    bool latest_timer_pending; /* the timer with `latest_serial` is pending; all others are outdated */
    uint32_t latest_serial;
    uint32_t pending_timers; /* the number of pending timers, including outdated ones */
};

/* Allocates memory for SELKIE_SEEDS_MAX seeds, for an engine that cannot allocate later. Returns false if there is no
 * memory. */
bool join_reserve(selkie *engine);
size_t join_bytes(const struct selkie_identity_type *type);
void join_free(selkie *engine);

/* Implements selkie_join: replaces the list of seeds, and makes the first join attempt (P16.1). */
int join_seeds(selkie *engine, const void *identities, size_t count);

/* Resets the backoff to its first delay, and schedules a join attempt unless one is due by then (P16.4). */
void join_reset_backoff(selkie *engine);

/* Call this when a member goes Down. If it is a seed, join attempts resume until it is back (P16.4). */
void join_on_member_down(selkie *engine, const void *identity);

/* Handles the timer Join. */
void join_timeout(selkie *engine, const struct timer *timer);

/* Resumes the join attempts after the runtime lost all timers. */
void join_restart_timers(selkie *engine);

#endif
