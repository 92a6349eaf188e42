/* Joins a cluster through seeds. We announce to all seeds until we have the same view as another member. After that we
 * announce only to seeds that are not active here, because a seed that restarted or started late knows no other member.
 * The pause between two attempts doubles. It starts again when we lose all other members, or when a seed fails. */
#include "engine/join.h"

#include "base/memory.h"
#include "engine/packet.h"
#include "engine/state.h"

#define JOIN_DELAY_FIRST SELKIE_S(1)
#define JOIN_DELAY_FIRST_DISCONNECTED                                                                                  \
    SELKIE_MS(250)                              /* the first pause while no member has answered: a packet may be lost */
#define JOIN_DELAY_MAX_DISCONNECTED SELKIE_S(4) /* the longest pause while no other member can tell us of the seeds */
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

/* Returns true if we are in the cluster, and know its members. */
static bool has_joined(const selkie *engine) {
    return engine->connection == SELKIE_CONNECTED && (!state_has_repair(engine) || engine->repair.initial_sync_done);
}

/* Returns false if there was no seed to announce to. */
static bool announce_to_seeds(selkie *engine) {
    bool all = !has_joined(engine), announced = false;
    for (uint32_t i = 0; i < engine->join.count && engine->connection != SELKIE_UNDEAD; i++) {
        const void *seed = seed_at(engine, i);
        if (!state_has_our_address(engine, seed) && (all || !seed_is_active(engine, seed))) {
            packet_send(engine, SELKIE_ANNOUNCE, seed, NULL, 0);
            announced = true;
        }
    }
    return announced;
}

static void schedule_join_attempt(selkie *engine) {
    struct join *join = &engine->join;
    if (join->timers >= JOIN_TIMERS) {
        return; /* the shorter pause begins after the current one */
    }
    struct timer timer = {TIMER_JOIN, 0, 0, ++join->serial, {0}};
    uint64_t jitter_us = random_below(&engine->random, (uint32_t)(join->delay_us / 4));
    uint64_t max_us = engine->connection == SELKIE_CONNECTED ? JOIN_DELAY_MAX : JOIN_DELAY_MAX_DISCONNECTED;
    join->waiting = timer_submit(engine, timer, join->delay_us + jitter_us);
    join->timers += join->waiting ? 1 : 0;
    join->pending_delay_us = join->delay_us;
    join->delay_us = 2 * join->delay_us < max_us ? 2 * join->delay_us : max_us;
}

void join_timeout(selkie *engine, const struct timer *timer) {
    struct join *join = &engine->join;
    join->timers -= join->timers > 0 ? 1 : 0;
    if (!join->waiting || timer->serial != join->serial) {
        return;
    }
    join->waiting = false;
    bool just_connected = engine->connection == SELKIE_CONNECTED && join->pending_delay_us < JOIN_DELAY_FIRST;
    if (just_connected) { /* a seed has answered, and we learn from it now */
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
    if ((engine->fixed_memory && count > SELKIE_SEEDS_MAX) || (count > 0 && !identities)) {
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
