/* Joins a cluster through seeds (P16). Each attempt sends an Announce to all seeds until we have joined. Later attempts
 * only go to the seeds that are not active, because a seed that restarted or started late knows no member and cannot
 * find us. The delay between attempts doubles. It is reset when we become Disconnected, or when a seed goes Down.
 *
 * Timers cannot be cancelled, so each Join timer has a serial number, and only the latest one counts. The earlier ones
 * are *superseded*, but count in `pending_timers` until they fire. `backoff_us` is the delay for the next timer, and
 * `latest_delay_us` that of the latest one. */
#include "engine/join.h"

#include "base/memory.h"
#include "engine/packet.h"
#include "engine/state.h"

#define JOIN_DELAY_FIRST SELKIE_S(1)
#define JOIN_DELAY_FIRST_DISCONNECTED SELKIE_MS(250) /* the first delay while Disconnected: the Announce may be lost */
#define JOIN_DELAY_MAX_DISCONNECTED SELKIE_S(4)      /* the maximum while Disconnected: only a seed can connect us */
#define JOIN_DELAY_MAX SELKIE_S(30)

size_t join_bytes(const struct selkie_identity_type *type) {
    return (size_t)SELKIE_SEEDS_MAX * type->size;
}

/* Makes the array of seeds hold at least `capacity` bytes. If it grows, the old seeds are lost, because the caller
 * replaces them all. Returns false, and changes nothing, if there is no memory. */
static bool reserve_seeds(selkie *engine, size_t capacity) {
    struct join *join = &engine->join;
    if (capacity <= join->capacity_bytes) {
        return true;
    }
    unsigned char *seeds = (unsigned char *)memory_allocate(&engine->allocator, capacity);
    if (!seeds) {
        return false;
    }
    join_free(engine);
    join->seeds = seeds;
    join->capacity_bytes = capacity;
    return true;
}

bool join_reserve(selkie *engine) {
    return reserve_seeds(engine, join_bytes(&engine->type));
}

void join_free(selkie *engine) {
    memory_free(&engine->allocator, engine->join.seeds, engine->join.capacity_bytes);
}

/* ---- attempts ---- */

static const void *seed_at(const selkie *engine, uint32_t nth) {
    return engine->join.seeds + (size_t)nth * engine->type.size;
}

static bool seed_is_active(const selkie *engine, const void *seed) {
    uint32_t slot = members_find(&engine->members, seed);
    return slot != SELKIE_NO_SLOT && members_is_active(&engine->members, slot);
}

/* Returns true if we are Connected and, with repair, have completed the initial sync. */
static bool has_joined(const selkie *engine) {
    return engine->connection == SELKIE_CONNECTED && (!state_has_repair(engine) || engine->repair.initial_sync_done);
}

/* Makes one join attempt: sends an Announce to every seed but ourselves, or, once we have joined, to those that are not
 * active. Returns false if it sent none, which ends the attempts (P16.3). */
static bool announce_to_seeds(selkie *engine) {
    if (engine->connection == SELKIE_UNDEAD) {
        return false; /* P16.4: our identity is Down for good, so it cannot join */
    }
    bool to_all_seeds = !has_joined(engine);
    bool announced = false;
    for (uint32_t i = 0; i < engine->join.seed_count; i++) {
        const void *seed = seed_at(engine, i);
        if (state_has_our_address(engine, seed)) {
            continue;
        }
        if (to_all_seeds || !seed_is_active(engine, seed)) {
            packet_send(engine, SELKIE_ANNOUNCE, seed, NULL, 0);
            announced = true;
        }
    }
    return announced;
}

/* Schedules the next attempt after the current delay plus up to 25 % of jitter, and doubles the delay up to its maximum
 * (P16.2). The maximum is lower while we are not Connected, because only a seed can connect us. */
static void schedule_join_attempt(selkie *engine) {
    struct join *join = &engine->join;
    if (join->pending_timers >= JOIN_TIMERS_MAX) {
        return; /* too many timers are pending; the new delay takes effect after the latest one has fired */
    }
    struct timer timer = {TIMER_JOIN, 0, 0, 0, {0}};
    timer.serial = ++join->latest_serial; /* supersedes the pending timers */
    uint32_t jitter_us = random_below(&engine->random, join->backoff_us / 4);
    uint32_t max_us = engine->connection == SELKIE_CONNECTED ? JOIN_DELAY_MAX : JOIN_DELAY_MAX_DISCONNECTED;
    join->latest_timer_pending = timer_submit(engine, &timer, join->backoff_us + jitter_us);
    if (join->latest_timer_pending) {
        join->pending_timers++;
    }
    join->latest_delay_us = join->backoff_us;
    join->backoff_us = 2 * join->backoff_us < max_us ? 2 * join->backoff_us : max_us;
}

/* Handles the timer Join: makes the next attempt, and schedules another as long as there are seeds to announce to. */
void join_timeout(selkie *engine, const struct timer *timer) {
    struct join *join = &engine->join;
    if (join->pending_timers > 0) {
        join->pending_timers--;
    }
    if (!join->latest_timer_pending || timer->serial != join->latest_serial) {
        return; /* a newer timer has superseded this one */
    }
    join->latest_timer_pending = false;
    /* Only a timer that was scheduled while we were not Connected can have a delay below JOIN_DELAY_FIRST. */
    bool just_connected = engine->connection == SELKIE_CONNECTED && join->latest_delay_us < JOIN_DELAY_FIRST;
    if (just_connected) {
        /* P16.2: a seed has just replied. Allow time for the initial sync before announcing again. */
        join->backoff_us = JOIN_DELAY_FIRST;
        schedule_join_attempt(engine);
    } else if (announce_to_seeds(engine)) {
        schedule_join_attempt(engine);
    }
}

/* If there are seeds, goes back to the shortest delay, and schedules an attempt unless the pending timer is as
 * short. */
void join_reset_backoff(selkie *engine) {
    struct join *join = &engine->join;
    if (join->seed_count > 0) {
        join->backoff_us = engine->connection == SELKIE_CONNECTED ? JOIN_DELAY_FIRST : JOIN_DELAY_FIRST_DISCONNECTED;
        if (!join->latest_timer_pending || join->latest_delay_us > join->backoff_us) {
            schedule_join_attempt(engine);
        }
    }
}

void join_on_member_down(selkie *engine, const void *identity) {
    for (uint32_t i = 0; i < engine->join.seed_count; i++) {
        if (identity_same_address(&engine->type, identity, seed_at(engine, i))) {
            join_reset_backoff(engine);
            return;
        }
    }
}

void join_restart_timers(selkie *engine) {
    engine->join.pending_timers = 0;
    engine->join.latest_timer_pending = false;
    join_reset_backoff(engine);
}

/* ---- the seeds ---- */

/* Replaces the seeds with this array of `count` identities, makes the first join attempt, and schedules the next
 * (P16.1). If it fails, the old seeds stay in effect. */
int join_seeds(selkie *engine, const void *identities, size_t count) {
    struct join *join = &engine->join;
    size_t identity_size = engine->type.size;
    if (engine->in_caller_memory && count > SELKIE_SEEDS_MAX) {
        return SELKIE_E_INVALID_CONFIG; /* P16.5: caller-provided memory has space for no more */
    }
    if (count > 0 && !identities) {
        return SELKIE_E_INVALID_CONFIG;
    }
    if (count > UINT32_MAX / identity_size) {
        return SELKIE_E_NO_MEMORY; /* the size of the array would overflow */
    }
    for (size_t i = 0; i < count; i++) {
        if (!identity_is_valid(&engine->type, (const unsigned char *)identities + i * identity_size)) {
            return SELKIE_E_INVALID_CONFIG;
        }
    }
    if (!reserve_seeds(engine, count * identity_size)) {
        return SELKIE_E_NO_MEMORY;
    }
    if (count > 0) {
        memcpy(join->seeds, identities, count * identity_size);
    }
    join->seed_count = (uint32_t)count;
    if (announce_to_seeds(engine)) {
        join_reset_backoff(engine);
    }
    return SELKIE_OK;
}
