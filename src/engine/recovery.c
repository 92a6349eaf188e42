/* After a network partition, each side considers the other side Down. A member refutes that as soon as it learns of it,
 * so a notice is all that it needs. We start sending notices when the first member of the other side returns. */
#include "engine/recovery.h"

#include "engine/packet.h"
#include "engine/state.h"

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

void send_limited_notice(selkie *engine, const void *identity) {
    if (state_refutable_down(engine)) {
        if (engine->recovery.notices >= RECOVERY_NOTICES_MAX) {
            return;
        }
        engine->recovery.notices++;
    }
    send_notice(engine, identity);
}

void recovery_correct_sender(selkie *engine, uint32_t slot) {
    if (engine->source && engine->recovery.notices < RECOVERY_NOTICES_MAX) {
        engine->recovery.notices++;
        packet_send_update(engine, engine->source, slot);
    }
}

void recovery_reset_notice_limit(selkie *engine) {
    engine->recovery.notices = 0;
}

void recovery_confirm_leave(selkie *engine, const void *identity) {
    if (engine->config.notify_down_members) {
        packet_send_notice(engine, identity);
    }
}

void recovery_begin(selkie *engine) {
    if (!state_refutable_down(engine)) {
        return;
    }
    recovery_reset_notice_limit(engine);
    uint32_t failed = members_failed(&engine->members);
    bool all = failed <= RECOVERY_FAILED_MAX;
    engine->recovery.failed = all ? failed : (uint32_t)RECOVERY_FAILED_MAX;
    /* If there are too many failed members, each member starts at a random offset, so that together they cover all. */
    engine->recovery.offset = all ? 0 : random_below(&engine->random, failed);
    engine->recovery.suspects = true;
    engine->recovery.next_suspect = 0;
}

static void send_notices_to_failed(selkie *engine, uint32_t count) {
    struct recovery *recovery = &engine->recovery;
    uint32_t failed = members_failed(&engine->members);
    if (recovery->failed > failed) {
        recovery->failed = failed; /* members have returned or were removed meanwhile */
    }
    for (; count > 0 && recovery->failed > 0; count--) {
        uint32_t nth = failed - recovery->failed + recovery->offset;
        recovery->failed--;
        uint32_t slot = members_failed_at(&engine->members, nth % failed);
        send_notice(engine, members_identity(&engine->members, slot));
    }
}

/* Returns true if this identity is still Suspect. A refuted suspicion stays in the table until its timer fires. */
static bool is_still_suspect(const selkie *engine, const void *identity) {
    uint32_t slot = members_find_identity(&engine->members, identity);
    return slot != SELKIE_NO_SLOT && members_state(&engine->members, slot) == SELKIE_SUSPECT;
}

static void send_notices_to_suspects(selkie *engine, uint32_t count) {
    struct recovery *recovery = &engine->recovery;
    for (; count > 0 && recovery->suspects; count--) {
        uint32_t number = suspicion_table_next(&engine->suspicions, recovery->next_suspect);
        recovery->suspects = number != SUSPICION_NONE;
        if (recovery->suspects) {
            recovery->next_suspect = number + 1;
            const void *identity = suspicion_table_identity(&engine->suspicions, number);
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

/* First draws a power of two (1, 2, 4 and so on, until it covers all failed members), and then one of that many most
 * recent failures. A long list of old failures therefore does not hide the recent ones. */
void recovery_announce(selkie *engine) {
    uint32_t failed = members_failed(&engine->members), log2_failed = 0;
    if (failed == 0) {
        return;
    }
    while (log2_failed < 31 && failed >> log2_failed > 1) {
        log2_failed++;
    }
    uint32_t latest = (uint32_t)1 << random_below(&engine->random, log2_failed + 2 < 32 ? log2_failed + 2 : 32);
    uint32_t nth = random_below(&engine->random, latest < failed ? latest : failed);
    uint32_t slot = members_failed_at(&engine->members, nth);
    packet_send(engine, SELKIE_ANNOUNCE, members_identity(&engine->members, slot), NULL, 0);
}
