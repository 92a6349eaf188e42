#include "engine/unreachable.h"

#include "engine/accusers.h"
#include "engine/state.h"

/* A program that restarts within this time does not fail. */
#define RESTART_US SELKIE_MS(800)

/* Returns after how many periodic gossips that time has passed. The first one may come at once. */
static uint32_t restart_window(const selkie *engine) {
    uint64_t every_us = engine->config.periodic_gossip.every_us;
    return every_us == 0 || every_us >= RESTART_US ? 2 : (uint32_t)((RESTART_US + every_us - 1) / every_us) + 1;
}

/* Returns how many periodic gossips there were since a suspicion began. */
static uint32_t suspicion_age(const selkie *engine, const struct suspicion *suspicion) {
    return (uint16_t)(engine->gossip_periods - suspicion->start_period);
}

/* Returns the age from which a refusal is proof. A member that reported the failure may have a fast clock, so its word
 * saves only one periodic gossip. */
static uint32_t conclusive_age(const selkie *engine, const struct suspicion *suspicion) {
    return restart_window(engine) - (suspicion->is_reported_down ? 1 : 0);
}

/* Returns NULL if it is not tracked. */
static struct suspicion *suspicion_in_slot(const selkie *engine, uint32_t slot) {
    struct selkie_member member;
    members_describe(&engine->members, slot, &member);
    uint32_t number = find_suspicion(engine, &member);
    return number != SUSPICION_NONE ? suspicion_table_at(&engine->suspicions, number) : NULL;
}

/* A notice also lets a live member refute. */
static void check_suspect(selkie *engine, uint32_t slot) {
    send_limited_notice(engine, members_identity(&engine->members, slot));
}

void unreachable_on_suspected(selkie *engine, uint32_t slot) {
    uint32_t checks = engine->config.refusal_checks;
    if (checks > 0 && state_has_early_expiry(engine) &&
        random_below(&engine->random, engine->members.active + 1u) < checks) {
        check_suspect(engine, slot);
    }
}

void unreachable_on_reported_down(selkie *engine, uint32_t slot) {
    struct suspicion *suspicion = suspicion_in_slot(engine, slot);
    if (suspicion) {
        suspicion->is_reported_down = true;
    }
    /* A machine refuses only a few packets of one sender, so we save them until a refusal is proof. */
    if (!suspicion || !suspicion->has_refusal ||
        suspicion_age(engine, suspicion) >= conclusive_age(engine, suspicion)) {
        check_suspect(engine, slot);
    }
}

void unreachable_on_refusal(selkie *engine, uint32_t slot) {
    struct suspicion *suspicion = suspicion_in_slot(engine, slot);
    if (!suspicion) {
        return;
    }
    bool first = !suspicion->has_refusal;
    suspicion->has_refusal = true;
    suspicion->has_conclusive_refusal =
        suspicion->has_conclusive_refusal || suspicion_age(engine, suspicion) >= conclusive_age(engine, suspicion);
    if (first && !suspicion->has_conclusive_refusal) {
        check_suspect(engine,
                      slot); /* the refusal may be forged: a live member refutes long before another one is proof */
    }
}

/* A member that was refused checks again as soon as that is proof. Most others hear of the result then. The few that do
 * not check a moment later. */
static bool is_check_due(const selkie *engine, const struct suspicion *suspicion) {
    enum { LATER = 2 };
    uint32_t age = suspicion_age(engine, suspicion), window = restart_window(engine);
    if (suspicion->is_reported_down && age == conclusive_age(engine, suspicion)) {
        return true;
    }
    return suspicion->has_refusal ? age % window == 0 : age == window + LATER;
}

void unreachable_on_gossip_period(selkie *engine) {
    engine->gossip_periods++;
    if (engine->config.refusal_checks == 0 || !state_has_early_expiry(engine) || engine->members.suspects == 0) {
        return;
    }
    uint32_t number = suspicion_table_next(&engine->suspicions, 0);
    for (; number != SUSPICION_NONE; number = suspicion_table_next(&engine->suspicions, number + 1)) {
        const struct suspicion *suspicion = suspicion_table_at(&engine->suspicions, number);
        if (!is_check_due(engine, suspicion)) {
            continue;
        }
        uint32_t slot = members_find_identity(&engine->members, suspicion_table_identity(&engine->suspicions, number));
        if (slot != SELKIE_NO_SLOT && members_state(&engine->members, slot) == SELKIE_SUSPECT &&
            suspicion_in_slot(engine, slot) == suspicion) {
            check_suspect(engine, slot);
        }
    }
}
