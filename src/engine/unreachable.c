#include "engine/unreachable.h"

#include "engine/accusers.h"
#include "engine/state.h"

/* A program that restarts within this time does not fail. */
#define RESTART_US SELKIE_MS(800)

/* Returns after how many periodic gossips that time has passed. The first one may come at once. */
static uint32_t gossips_of_restart(const selkie *engine) {
    uint64_t every_us = engine->config.periodic_gossip.every_us;
    return every_us == 0 || every_us >= RESTART_US ? 2 : (uint32_t)((RESTART_US + every_us - 1) / every_us) + 1;
}

/* Returns how many periodic gossips there were since a suspicion began. */
static uint32_t age(const selkie *engine, const struct suspicion *suspicion) {
    return (uint16_t)(engine->gossips - suspicion->since);
}

/* Returns the age from which a refusal is proof. A member that reported the failure may have a fast clock, so its word
 * saves only one periodic gossip. */
static uint32_t age_of_proof(const selkie *engine, const struct suspicion *suspicion) {
    return gossips_of_restart(engine) - (suspicion->is_reported ? 1 : 0);
}

/* Returns NULL if it is not tracked. */
static struct suspicion *find(const selkie *engine, uint32_t slot) {
    struct selkie_member member;
    members_describe(&engine->members, slot, &member);
    uint32_t number = suspicion_of(engine, &member);
    return number != SUSPICION_NONE ? suspicion_table_at(&engine->suspicions, number) : NULL;
}

/* A notice also lets a live member refute. */
static void check(selkie *engine, uint32_t slot) {
    tell_suspect_of_accusation(engine, members_identity(&engine->members, slot));
}

void unreachable_suspected(selkie *engine, uint32_t slot) {
    uint32_t checks = engine->config.refusal_checks;
    if (checks > 0 && state_ends_early(engine) && random_below(&engine->random, engine->members.active + 1u) < checks) {
        check(engine, slot);
    }
}

void unreachable_reported(selkie *engine, uint32_t slot) {
    struct suspicion *suspicion = find(engine, slot);
    if (suspicion) {
        suspicion->is_reported = true;
    }
    /* A machine refuses only a few packets of one sender, so we save them until a refusal is proof. */
    if (!suspicion || !suspicion->is_refused || age(engine, suspicion) >= age_of_proof(engine, suspicion)) {
        check(engine, slot);
    }
}

void unreachable_refused(selkie *engine, uint32_t slot) {
    struct suspicion *suspicion = find(engine, slot);
    if (!suspicion) {
        return;
    }
    bool first = !suspicion->is_refused;
    suspicion->is_refused = true;
    suspicion->is_unreachable = suspicion->is_unreachable || age(engine, suspicion) >= age_of_proof(engine, suspicion);
    if (first && !suspicion->is_unreachable) {
        check(engine, slot); /* the refusal may be forged: a live member refutes long before another one is proof */
    }
}

/* A member that was refused checks again as soon as that is proof. Most others hear of the result then. The few that do
 * not check a moment later. */
static bool is_due(const selkie *engine, const struct suspicion *suspicion) {
    enum { LATER = 2 };
    uint32_t passed = age(engine, suspicion), wait = gossips_of_restart(engine);
    if (suspicion->is_reported && passed == age_of_proof(engine, suspicion)) {
        return true;
    }
    return suspicion->is_refused ? passed % wait == 0 : passed == wait + LATER;
}

void unreachable_gossiped(selkie *engine) {
    engine->gossips++;
    if (engine->config.refusal_checks == 0 || !state_ends_early(engine) || engine->members.suspects == 0) {
        return;
    }
    uint32_t number = suspicion_table_next(&engine->suspicions, 0);
    for (; number != SUSPICION_NONE; number = suspicion_table_next(&engine->suspicions, number + 1)) {
        const struct suspicion *suspicion = suspicion_table_at(&engine->suspicions, number);
        if (!is_due(engine, suspicion)) {
            continue;
        }
        uint32_t slot = members_find_identity(&engine->members, suspicion_table_identity(&engine->suspicions, number));
        if (slot != SELKIE_NO_SLOT && members_state(&engine->members, slot) == SELKIE_SUSPECT &&
            find(engine, slot) == suspicion) {
            check(engine, slot);
        }
    }
}
