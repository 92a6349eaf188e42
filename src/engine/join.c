/* Joins a cluster through seeds (P16). Each attempt sends an Announce to all seeds until we have joined. Later attempts
 * only go to the seeds that are not active, because a seed that restarted or started late knows no member and cannot
 * find us. The delay between attempts doubles. It is reset when we become Disconnected, or when a seed goes Down. */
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

static bool reserve_seeds(selkie *engine, size_t capacity) {
    struct join *join = &engine->join;
    if (capacity <= join->capacity) {
        return true;
    }
    unsigned char *seeds = (unsigned char *)memory_allocate(&engine->allocator, capacity);
    if (!seeds) {
        return false;
    }
    join_free(engine);
    join->seeds = seeds;
    join->capacity = capacity;
    return true;
}

bool join_reserve(selkie *engine) {
    return reserve_seeds(engine, join_bytes(&engine->type));
}

void join_free(selkie *engine) {
    memory_free(&engine->allocator, engine->join.seeds, engine->join.capacity);
}

/* ---- attempts ---- */

static const void *seed_at(const selkie *engine, uint32_t number) {
    return engine->join.seeds + (size_t)number * engine->type.size;
}

static bool seed_is_active(const selkie *engine, const void *seed) {
    uint32_t slot = members_find(&engine->members, seed);
    return slot != SELKIE_NO_SLOT && members_is_active(&engine->members, slot);
}

/* Returns true if we are Connected and, with repair, have completed the initial sync. */
static bool has_joined(const selkie *engine) {
    return engine->connection == SELKIE_CONNECTED && (!state_has_repair(engine) || engine->repair.initial_sync_done);
}

/* Makes one join attempt. Returns false if there was no seed to announce to, which ends the attempts (P16.3). */
static bool announce_to_seeds(selkie *engine) {
    if (engine->connection == SELKIE_UNDEAD) {
        return false; /* P16.4 */
    }
    bool to_all_seeds = !has_joined(engine);
    bool announced = false;
    for (uint32_t i = 0; i < engine->join.count; i++) {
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

/* Schedules the next attempt after the current delay plus up to 25 % of jitter, and doubles the delay (P16.2). */
static void schedule_join_attempt(selkie *engine) {
    struct join *join = &engine->join;
    if (join->timers >= JOIN_TIMERS) {
        return; /* the new delay takes effect after the current timer has fired */
    }
    struct timer timer = {TIMER_JOIN, 0, 0, ++join->serial, {0}};
    uint64_t jitter_us = random_below(&engine->random, (uint32_t)(join->delay_us / 4));
    uint64_t max_us = engine->connection == SELKIE_CONNECTED ? JOIN_DELAY_MAX : JOIN_DELAY_MAX_DISCONNECTED;
    join->waiting = timer_submit(engine, timer, join->delay_us + jitter_us);
    if (join->waiting) {
        join->timers++;
    }
    join->pending_delay_us = join->delay_us;
    join->delay_us = 2 * join->delay_us < max_us ? 2 * join->delay_us : max_us;
}

void join_timeout(selkie *engine, const struct timer *timer) {
    struct join *join = &engine->join;
    if (join->timers > 0) {
        join->timers--;
    }
    if (!join->waiting || timer->serial != join->serial) {
        return; /* a newer timer has superseded this one */
    }
    join->waiting = false;
    bool just_connected = engine->connection == SELKIE_CONNECTED && join->pending_delay_us < JOIN_DELAY_FIRST;
    if (just_connected) {
        /* P16.2: a seed has just replied. Allow time for the initial sync before announcing again. */
        join->delay_us = JOIN_DELAY_FIRST;
        schedule_join_attempt(engine);
    } else if (announce_to_seeds(engine)) {
        schedule_join_attempt(engine);
    }
}

void join_reset_backoff(selkie *engine) {
    struct join *join = &engine->join;
    if (join->count > 0) {
        join->delay_us = engine->connection == SELKIE_CONNECTED ? JOIN_DELAY_FIRST : JOIN_DELAY_FIRST_DISCONNECTED;
        if (!join->waiting || join->pending_delay_us > join->delay_us) {
            schedule_join_attempt(engine);
        }
    }
}

void join_on_member_down(selkie *engine, const void *identity) {
    for (uint32_t i = 0; i < engine->join.count; i++) {
        if (identity_same_address(&engine->type, identity, seed_at(engine, i))) {
            join_reset_backoff(engine);
            return;
        }
    }
}

void join_restart_timers(selkie *engine) {
    engine->join.timers = 0;
    engine->join.waiting = false;
    join_reset_backoff(engine);
}

/* ---- the seeds ---- */

int join_seeds(selkie *engine, const void *identities, size_t count) {
    struct join *join = &engine->join;
    size_t size = engine->type.size;
    if (engine->fixed_memory && count > SELKIE_SEEDS_MAX) {
        return SELKIE_E_INVALID_CONFIG; /* P16.5 */
    }
    if (count > 0 && !identities) {
        return SELKIE_E_INVALID_CONFIG;
    }
    if (count > UINT32_MAX / size) {
        return SELKIE_E_NO_MEMORY;
    }
    for (size_t i = 0; i < count; i++) {
        if (!identity_is_valid(&engine->type, (const unsigned char *)identities + i * size)) {
            return SELKIE_E_INVALID_CONFIG;
        }
    }
    if (!reserve_seeds(engine, count * size)) {
        return SELKIE_E_NO_MEMORY;
    }
    if (count > 0) {
        memcpy(join->seeds, identities, count * size);
    }
    join->count = (uint32_t)count;
    if (announce_to_seeds(engine)) {
        join_reset_backoff(engine);
    }
    return SELKIE_OK;
}
