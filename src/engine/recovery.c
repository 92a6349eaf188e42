/* After a network partition, each side considers the other side Down. A member refutes that as soon as it learns of it,
 * so a notice is all that it needs. We start sending notices when the first member of the other side returns.
 *
 * A *recovery* is one pass of such notices, spread over several gossip rounds. It covers the suspects, and a limited
 * number of the *failed* members: those that are Down but not final. The member table lists the failed members roughly
 * from the most recent failure to the oldest. */
#include "engine/recovery.h"

#include "engine/packet.h"
#include "engine/state.h"

/* Tells a member what our table says about it, unless the setting notify_down_members is off. A member that can refute
 * gets a notice, and any other gets a TurnUndead. */
void send_notice(selkie *engine, const void *identity) {
    if (!engine->config.notify_down_members) {
        return;
    }
    /* P4.8: a final member gets a TurnUndead. If it has left and runs without refutable_down, a notice would make it
     * rejoin, whereas it ignores a TurnUndead. */
    if (state_refutable_down(engine) && members_find_final(&engine->members, identity) == SELKIE_NO_SLOT) {
        packet_send_notice(engine, identity);
    } else {
        packet_send(engine, SELKIE_TURN_UNDEAD, identity, NULL, 0);
    }
}

static bool notifies_replaced(const selkie *engine, const void *identity) {
    return engine->config.notify_down_members && members_find_identity(&engine->members, identity) == SELKIE_NO_SLOT;
}

void recovery_renew_replaced(selkie *engine, const void *identity) {
    if (notifies_replaced(engine, identity)) {
        packet_send(engine, SELKIE_TURN_UNDEAD, identity, NULL, 0);
    }
}

void recovery_name_winner(selkie *engine, const void *identity) {
    if (notifies_replaced(engine, identity)) {
        packet_send_notice(engine, identity);
    }
}

void send_limited_notice(selkie *engine, const void *identity) {
    if (state_refutable_down(engine)) {
        if (engine->recovery.limited_notices_sent >= RECOVERY_NOTICES_MAX) {
            return;
        }
        engine->recovery.limited_notices_sent++;
    }
    send_notice(engine, identity);
}

void recovery_correct_sender(selkie *engine, uint32_t slot) {
    if (engine->update_sender && engine->recovery.limited_notices_sent < RECOVERY_NOTICES_MAX) {
        engine->recovery.limited_notices_sent++;
        packet_send_update(engine, engine->update_sender, slot);
    }
}

void recovery_reset_notice_limit(selkie *engine) {
    engine->recovery.limited_notices_sent = 0;
}

void recovery_confirm_leave(selkie *engine, const void *identity) {
    if (engine->config.notify_down_members) {
        packet_send_notice(engine, identity);
    }
}

/* Starts a recovery, because a partition seems to have healed (P9.5). This only sets up its progress, and
 * recovery_continue sends the notices. */
void recovery_begin(selkie *engine) {
    if (!state_refutable_down(engine)) {
        return;
    }
    recovery_reset_notice_limit(engine); /* suspects may be reachable again, so allow more notices in this cycle */
    uint32_t failed_count = members_failed_count(&engine->members);
    bool covers_all = failed_count <= RECOVERY_FAILED_MAX;
    engine->recovery.failed_remaining = covers_all ? failed_count : (uint32_t)RECOVERY_FAILED_MAX;
    /* If we cannot cover all failed members, we start at a random one. The other members on our side of the partition
     * do the same, so together we reach them all. */
    engine->recovery.failed_offset = covers_all ? 0 : random_below(&engine->random, failed_count);
    engine->recovery.suspects_remain = true;
    engine->recovery.next_suspect = 0;
}

/* Sends notices to the next `count` failed members of the recovery, or to as many as remain. */
static void send_notices_to_failed(selkie *engine, uint32_t count) {
    struct recovery *recovery = &engine->recovery;
    uint32_t failed_count = members_failed_count(&engine->members);
    if (recovery->failed_remaining > failed_count) {
        recovery->failed_remaining = failed_count; /* members have returned or were removed meanwhile */
    }
    for (; count > 0 && recovery->failed_remaining > 0; count--) {
        /* Treat the list as a ring: the members still to notify are the `failed_remaining` ones just before index
         * `failed_offset`. The offset is 0 if the recovery covers the whole list. Otherwise it is random, so that the
         * members on our side of the partition cover different parts. */
        uint32_t nth = failed_count - recovery->failed_remaining + recovery->failed_offset;
        recovery->failed_remaining--;
        uint32_t slot = members_failed_at(&engine->members, nth % failed_count);
        send_notice(engine, members_identity(&engine->members, slot));
    }
}

/* Returns true if this identity is still Suspect. A refuted suspicion stays in the table until its timer fires. */
static bool is_still_suspect(const selkie *engine, const void *identity) {
    uint32_t slot = members_find_identity(&engine->members, identity);
    return slot != SELKIE_NO_SLOT && members_state(&engine->members, slot) == SELKIE_SUSPECT;
}

/* Visits the next `count` entries of the suspicion table, and sends a notice to each member that is still Suspect. The
 * following call resumes at next_suspect. */
static void send_notices_to_suspects(selkie *engine, uint32_t count) {
    struct recovery *recovery = &engine->recovery;
    for (; count > 0 && recovery->suspects_remain; count--) {
        uint32_t entry = suspicion_table_next(&engine->suspicions, recovery->next_suspect);
        recovery->suspects_remain = entry != SUSPICION_NONE;
        if (recovery->suspects_remain) {
            recovery->next_suspect = entry + 1;
            const void *identity = suspicion_table_identity(&engine->suspicions, entry);
            if (is_still_suspect(engine, identity)) {
                send_notice(engine, identity);
            }
        }
    }
}

void recovery_continue(selkie *engine, uint32_t count) {
    send_notices_to_failed(engine, count);
    send_notices_to_suspects(engine, count);
}

/* Sends an Announce to a random failed member, and prefers recent failures, which are the most likely to return (P6.4).
 * It first draws a power of two (1, 2, 4 and so on, until it covers all failed members), and then one of that many most
 * recent failures. */
void announce_to_recent_failure(selkie *engine) {
    uint32_t failed_count = members_failed_count(&engine->members), log2_failed = 0;
    if (failed_count == 0) {
        return;
    }
    while (log2_failed < 31 && failed_count >> log2_failed > 1) {
        log2_failed++;
    }
    /* The exponents run from 0 to log2_failed + 1, because log2_failed is rounded down. A shift allows at most 32. */
    uint32_t exponent_count = log2_failed + 2 < 32 ? log2_failed + 2 : 32;
    uint32_t recent_count = (uint32_t)1 << random_below(&engine->random, exponent_count);
    uint32_t nth = random_below(&engine->random, recent_count < failed_count ? recent_count : failed_count);
    uint32_t slot = members_failed_at(&engine->members, nth);
    packet_send(engine, SELKIE_ANNOUNCE, members_identity(&engine->members, slot), NULL, 0);
}
