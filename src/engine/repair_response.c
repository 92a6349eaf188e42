/* Answers a request with a Share. repair.h explains both. */
#include "engine/repair.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "engine/packet.h"
#include "engine/recovery.h"
#include "engine/state.h"
#include "engine/view.h"

enum { SHARE_COUNT = 2, SHARE_FIELDS = 12 }; /* bytes before and after the updates */

/* ---- finding members ---- */

static void look_at_active(struct repair_answering *answering, uint32_t slot, uint64_t hash) {
    if (filter_has(&answering->ask.filter, hash)) {
        answering->both_know += hash;
        return;
    }
    if (answering->lacking_count < REPAIR_SHARED) {
        answering->lacking[answering->lacking_count] = slot;
    }
    answering->lacking_count++;
}

static void look_at_down(struct repair_answering *answering, uint32_t slot, uint64_t hash) {
    if (answering->disputed_count < REPAIR_DISPUTED && filter_has(&answering->ask.filter, hash)) {
        answering->disputed[answering->disputed_count++] = slot;
    }
}

static void look_at(const selkie *engine, struct repair_answering *answering, uint32_t slot) {
    uint64_t hash = view_hash(engine, members_identity(&engine->members, slot));
    if (!repair_in_slice(&answering->ask, hash)) {
        return;
    }
    if (members_is_active(&engine->members, slot)) {
        look_at_active(answering, slot, hash);
    } else {
        look_at_down(answering, slot, hash);
    }
}

/* ---- the Share ---- */

static bool put_member(selkie *engine, struct selkie_writer *writer, uint32_t slot) {
    return members_has(&engine->members, slot) && packet_put_slot(engine, writer, slot);
}

/* Writes the members that the asker lacks, as many as fit. Returns their number. */
static uint32_t put_lacking(selkie *engine, struct selkie_writer *writer, const struct repair_answering *answering) {
    uint32_t most = REPAIR_SHARED, count = 0;
    uint32_t listed = answering->lacking_count < most ? answering->lacking_count : most;
    for (uint32_t i = 0; i < listed; i++) {
        uint32_t slot = answering->lacking[i];
        if (!known_alive_has(engine, members_identity(&engine->members, slot))) {
            continue;
        }
        if (!put_member(engine, writer, slot)) {
            break;
        }
        count++;
    }
    return count;
}

/* Writes a member that is down here, and that the asker seems to know. A member that left is always written. A member
 * that failed may refute. If it does not, and the asker's requests stay without result, the asker never learned that it
 * failed. Then it gets our suspicion. */
static bool put_disputed(selkie *engine, struct selkie_writer *writer, uint32_t slot, uint8_t fruitless) {
    struct selkie_member failed;
    if (!members_has(&engine->members, slot) || members_is_active(&engine->members, slot)) {
        return false;
    }
    if (members_is_final(&engine->members, slot)) {
        return put_member(engine, writer, slot);
    }
    members_describe(&engine->members, slot, &failed);
    failed.state = SELKIE_SUSPECT;
    failed.flags = 0;
    failed.accuser = engine->identity.as.bytes;
    return fruitless >= REPAIR_FRUITLESS && packet_put_member(engine, writer, &failed);
}

static void put_share(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct repair_answering *answering = (const struct repair_answering *)ctx;
    struct selkie_writer count_place = *writer;
    if (writer->left < SHARE_COUNT + SHARE_FIELDS) { /* the codec wrote a longer header than it promised */
        return;
    }
    writer_take(writer, SHARE_COUNT);
    writer->left -= SHARE_FIELDS;
    uint32_t count = 0;
    for (uint32_t i = 0; i < answering->disputed_count; i++) {
        count += put_disputed(engine, writer, answering->disputed[i], answering->ask.fruitless) ? 1 : 0;
    }
    count += put_lacking(engine, writer, answering);
    writer->left += SHARE_FIELDS;
    writer_put_big16(&count_place, count);
    writer_put_number(writer, view_digest_with(engine, answering->asker.as.bytes), 8);
    writer_put_number(writer, answering->ask.salt, 4);
}

/* Sends the Share, and then a notice to the failed members. If one of them is alive, its answer ends the difference.
 * Returns true if the asker knows a member that we lack. */
static bool send_share(selkie *engine) {
    struct repair_answering *answering = &engine->repair.work->answering;
    if (answering->both_know == answering->ask.known) {
        answering->disputed_count = 0; /* all that the asker knows is active here, so the filter erred */
    }
    if (packet_has_room(engine, SHARE_FIELDS)) {
        packet_send_body(engine, SELKIE_SHARE, answering->asker.as.bytes, put_share, answering);
    }
    data_tell_digest(engine, answering->asker.as.bytes);
    for (uint32_t i = 0; i < answering->disputed_count; i++) {
        uint32_t slot = answering->disputed[i];
        if (members_has(&engine->members, slot) && !members_is_active(&engine->members, slot) &&
            !members_is_final(&engine->members, slot)) {
            tell_of_accusation(engine, members_identity(&engine->members, slot));
        }
    }
    return answering->lacking_count == 0 && !answering->same;
}

bool repair_answer_go_on(selkie *engine) {
    struct repair_answering *answering = &engine->repair.work->answering;
    struct repair_part part = repair_part_begin(engine, &answering->walk);
    uint32_t slot;
    while ((slot = repair_part_next(engine, &part)) != SELKIE_NO_SLOT) {
        look_at(engine, answering, slot);
    }
    return repair_part_end(engine, &answering->walk, REPAIR_ANSWERS, part) && send_share(engine);
}

static bool take_ask(struct repair_answering *answering, struct selkie_reader fields) {
    struct repair_ask *ask = &answering->ask;
    uint64_t salt = 0, slices = 0, slice = 0, fruitless = 0;
    if (!reader_get_number(&fields, &salt, 4) || !reader_get_number(&fields, &ask->known, 8) ||
        !reader_get_number(&fields, &slices, 2) || !reader_get_number(&fields, &slice, 2) ||
        !reader_get_number(&fields, &fruitless, 1) || fields.left == 0 || fields.left > REPAIR_FILTER_MAX) {
        return false;
    }
    ask->salt = (uint32_t)salt;
    ask->slices = (uint16_t)slices;
    ask->slice = (uint16_t)slice;
    ask->fruitless = (uint8_t)fruitless;
    ask->filter.bytes = answering->filter;
    ask->filter.size = (uint32_t)fields.left;
    ask->filter.salt = ask->salt;
    memcpy(answering->filter, fields.next, fields.left);
    return true;
}

int repair_answer(selkie *engine, const void *asker, struct selkie_reader fields, bool same, bool *we_lack) {
    struct repair_answering *answering = &engine->repair.work->answering;
    *we_lack = false;
    if (answering->walk.runs) {
        return SELKIE_OK; /* one at a time: the asker will ask another member */
    }
    if (!take_ask(answering, fields)) {
        return SELKIE_E_MALFORMED_PACKET;
    }
    identity_copy(&engine->type, &answering->asker, asker);
    answering->walk.next_slot = 0;
    answering->same = same;
    answering->both_know = 0;
    answering->lacking_count = 0;
    answering->disputed_count = 0;
    uint64_t own = view_hash(engine, engine->identity.as.bytes);
    if (repair_in_slice(&answering->ask, own) && filter_has(&answering->ask.filter, own)) {
        answering->both_know += own;
    }
    *we_lack = repair_answer_go_on(engine);
    return SELKIE_OK;
}
