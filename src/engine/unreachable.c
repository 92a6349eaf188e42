/* Detects crashed processes from refusals (P6.20 to P6.22). A process that is restarting also refuses packets for a
 * moment, so a refusal is *conclusive* only once the suspicion has outlasted the *restart window*. That window and the
 * *age* of a suspicion are measured in gossip rounds.
 *
 * To *check* a suspect means to send it a notice, which provokes either a refusal or a refutation. */
#include "engine/unreachable.h"

#include "engine/accusers.h"
#include "engine/state.h"

/* A process that restarts within this time is not declared Down because of refusals. */
#define RESTART_US SELKIE_MS(800)

/* Returns the restart window in gossip periods. It is rounded up and has one extra period, because the first
 * PeriodicGossip may come immediately after the suspicion began. */
static uint32_t restart_window(const selkie *engine) {
    uint64_t every_us = engine->config.periodic_gossip.every_us;
    if (every_us == 0 || every_us >= RESTART_US) {
        return 2;
    }
    return (uint32_t)((RESTART_US + every_us - 1) / every_us) + 1;
}

/* Returns the age of a suspicion, in gossip periods. */
static uint32_t suspicion_age(const selkie *engine, const struct suspicion *suspicion) {
    return (uint16_t)(engine->gossip_periods - suspicion->start_period);
}

/* Returns the age from which a refusal is conclusive. Another member's report that the suspect is Down lowers it by
 * only one gossip period, because that member's clock may be fast. */
static uint32_t conclusive_age(const selkie *engine, const struct suspicion *suspicion) {
    return restart_window(engine) - (suspicion->is_reported_down ? 1 : 0);
}

/* Returns the suspicion of the member in this slot, or NULL if it is not tracked. */
static struct suspicion *suspicion_in_slot(const selkie *engine, uint32_t slot) {
    struct selkie_member member;
    members_describe(&engine->members, slot, &member);
    uint32_t entry = find_suspicion(engine, &member);
    return entry != SUSPICION_NONE ? suspicion_table_at(&engine->suspicions, entry) : NULL;
}

/* Sends the suspect a notice. A machine without the process refuses it, and a live member refutes it. */
static void check_suspect(selkie *engine, uint32_t slot) {
    send_limited_notice(engine, members_identity(&engine->members, slot));
}

void unreachable_on_suspected(selkie *engine, uint32_t slot) {
    uint32_t checks = engine->config.refusal_checks;
    if (checks > 0 && state_has_early_expiry(engine) &&
        random_below(&engine->random, engine->members.active_count + 1u) < checks) {
        check_suspect(engine, slot);
    }
}

/* Records that another member reports the suspect in this slot Down, and checks the suspect, because we do not take
 * that report on trust (P7.16). `suspicion` is NULL if the suspicion is untracked. */
void unreachable_on_reported_down(selkie *engine, uint32_t slot) {
    struct suspicion *suspicion = suspicion_in_slot(engine, slot);
    if (suspicion) {
        suspicion->is_reported_down = true;
    }
    /* Machines limit the rate of their refusals. If the suspect's machine has already refused a packet, we therefore
     * wait with the next check until its refusal would be conclusive. */
    if (!suspicion || !suspicion->has_refusal ||
        suspicion_age(engine, suspicion) >= conclusive_age(engine, suspicion)) {
        check_suspect(engine, slot);
    }
}

/* Records in the suspicion that the suspect's machine refused a packet, and whether that refusal is conclusive (P6.20).
 * An untracked suspicion cannot record anything. */
void unreachable_on_refusal(selkie *engine, uint32_t slot) {
    struct suspicion *suspicion = suspicion_in_slot(engine, slot);
    if (!suspicion) {
        return;
    }
    bool is_first_refusal = !suspicion->has_refusal;
    suspicion->has_refusal = true;
    if (suspicion_age(engine, suspicion) >= conclusive_age(engine, suspicion)) {
        suspicion->has_conclusive_refusal = true;
    }
    if (is_first_refusal && !suspicion->has_conclusive_refusal) {
        /* The refusal may be forged. The notice lets a live member refute long before a refusal is conclusive. */
        check_suspect(engine, slot);
    }
}

/* P6.22: returns true if the suspect is to be checked in this gossip period. */
static bool is_check_due(const selkie *engine, const struct suspicion *suspicion) {
    enum { EXTRA_ROUNDS = 2 };
    uint32_t age = suspicion_age(engine, suspicion), window = restart_window(engine);
    if (suspicion->is_reported_down && age == conclusive_age(engine, suspicion)) {
        return true; /* it was reported Down, and a refusal has just become conclusive */
    }
    if (suspicion->has_refusal) {
        return age % window == 0; /* we have seen a refusal, so we check at the end of each restart window */
    }
    /* Without a refusal so far, we check only once, shortly after the restart window. The delay saves packets, because
     * by then most members have learned the result from gossip. */
    return age == window + EXTRA_ROUNDS;
}

/* Runs in each gossip round. Advances the clock by which suspicions age, and checks the suspects that are due (P6.22).
 * The setting refusal_checks turns the checks off if it is 0. */
void unreachable_on_gossip_period(selkie *engine) {
    engine->gossip_periods++;
    if (engine->config.refusal_checks == 0 || !state_has_early_expiry(engine) || engine->members.suspect_count == 0) {
        return;
    }
    uint32_t entry = suspicion_table_next(&engine->suspicions, 0);
    for (; entry != SUSPICION_NONE; entry = suspicion_table_next(&engine->suspicions, entry + 1)) {
        const struct suspicion *suspicion = suspicion_table_at(&engine->suspicions, entry);
        if (!is_check_due(engine, suspicion)) {
            continue;
        }
        uint32_t slot = members_find_identity(&engine->members, suspicion_table_identity(&engine->suspicions, entry));
        /* Skip a suspicion that was refuted or superseded, and only remains in the table until its timer fires. */
        if (slot != SELKIE_NO_SLOT && members_state(&engine->members, slot) == SELKIE_SUSPECT &&
            suspicion_in_slot(engine, slot) == suspicion) {
            check_suspect(engine, slot);
        }
    }
}
