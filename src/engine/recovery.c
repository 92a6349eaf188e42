/* After a partition each side believes that the other is down. Each member refutes that as soon as it hears it, so we
 * only have to tell them. We start when the first of them returns. */
#include "engine/recovery.h"

#include "engine/packet.h"
#include "engine/state.h"

void tell_of_accusation(selkie *engine, const void *identity) {
    if (!engine->config.notify_down_members) {
        return;
    }
    /* A member without refutable_down that left would rejoin for a notice. It ignores a TurnUndead. */
    if (state_refutable_down(engine) && members_find_final(&engine->members, identity) == SELKIE_NO_SLOT) {
        packet_notice(engine, identity);
    } else {
        packet_send(engine, SELKIE_TURN_UNDEAD, identity, NULL, 0);
    }
}

void tell_suspect_of_accusation(selkie *engine, const void *identity) {
    if (state_refutable_down(engine) && engine->reunion.notices++ >= REUNION_NOTICES_MAX) {
        return;
    }
    tell_of_accusation(engine, identity);
}

void reunion_correct_source(selkie *engine, uint32_t slot) {
    if (engine->source && engine->reunion.notices++ < REUNION_NOTICES_MAX) {
        packet_tell(engine, engine->source, slot);
    }
}

void reunion_allow_notices(selkie *engine) {
    engine->reunion.notices = 0;
}

void reunion_confirm(selkie *engine, const void *identity) {
    if (engine->config.notify_down_members) {
        packet_notice(engine, identity);
    }
}

void reunion_begin(selkie *engine) {
    if (!state_refutable_down(engine)) {
        return;
    }
    reunion_allow_notices(engine);
    uint32_t failed = members_failed(&engine->members);
    bool all = failed <= REUNION_FAILED_MAX;
    engine->reunion.failed = all ? failed : (uint32_t)REUNION_FAILED_MAX;
    engine->reunion.skipped = all ? 0 : random_below(&engine->random, failed);
    engine->reunion.suspects = true;
    engine->reunion.next_suspect = 0;
}

static void tell_failed(selkie *engine, uint32_t count) {
    struct reunion *reunion = &engine->reunion;
    uint32_t failed = members_failed(&engine->members);
    if (reunion->failed > failed) {
        reunion->failed = failed;
    }
    for (; count > 0 && reunion->failed > 0; count--) {
        uint32_t nth = failed - reunion->failed-- + reunion->skipped;
        uint32_t slot = members_failed_at(&engine->members, nth % failed);
        tell_of_accusation(engine, members_identity(&engine->members, slot));
    }
}

/* A suspicion stays in the table for a while after it was refuted. */
static bool suspects_still(const selkie *engine, const void *identity) {
    uint32_t slot = members_find_identity(&engine->members, identity);
    return slot != SELKIE_NO_SLOT && members_state(&engine->members, slot) == SELKIE_SUSPECT;
}

static void tell_suspects(selkie *engine, uint32_t count) {
    struct reunion *reunion = &engine->reunion;
    for (; count > 0 && reunion->suspects; count--) {
        uint32_t number = suspicion_table_next(&engine->suspicions, reunion->next_suspect);
        reunion->suspects = number != SUSPICION_NONE;
        if (reunion->suspects) {
            reunion->next_suspect = number + 1;
            const void *identity = suspicion_table_identity(&engine->suspicions, number);
            if (suspects_still(engine, identity)) {
                tell_of_accusation(engine, identity);
            }
        }
    }
}

void reunion_continue(selkie *engine, uint32_t count) {
    tell_failed(engine, count);
    tell_suspects(engine, count);
}

/* Chooses among the latest 1, 2, 4, 8 ... with equal chances. So members that failed long ago do not hide the
 * latest. */
void reunion_announce(selkie *engine) {
    uint32_t failed = members_failed(&engine->members), octaves = 0;
    if (failed == 0) {
        return;
    }
    while (octaves < 31 && failed >> octaves > 1) {
        octaves++;
    }
    uint32_t latest = (uint32_t)1 << random_below(&engine->random, octaves + 2 < 32 ? octaves + 2 : 32);
    uint32_t nth = random_below(&engine->random, latest < failed ? latest : failed);
    uint32_t slot = members_failed_at(&engine->members, nth);
    packet_send(engine, SELKIE_ANNOUNCE, members_identity(&engine->members, slot), NULL, 0);
}
