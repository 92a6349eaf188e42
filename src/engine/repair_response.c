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

static void scan_active_member(struct repair_incoming *incoming, uint32_t slot, uint64_t hash) {
    if (filter_has(&incoming->request.filter, hash)) {
        incoming->common_sum += hash;
        return;
    }
    if (incoming->missing_count < REPAIR_MISSING_MAX) {
        incoming->missing[incoming->missing_count] = slot;
    }
    incoming->missing_count++;
}

static void scan_down_member(struct repair_incoming *incoming, uint32_t slot, uint64_t hash) {
    if (incoming->disputed_count < REPAIR_DISPUTED_MAX && filter_has(&incoming->request.filter, hash)) {
        incoming->disputed[incoming->disputed_count++] = slot;
    }
}

static void scan_member(const selkie *engine, struct repair_incoming *incoming, uint32_t slot) {
    uint64_t hash = view_hash(engine, members_identity(&engine->members, slot));
    if (!repair_in_slice(&incoming->request, hash)) {
        return;
    }
    if (members_is_active(&engine->members, slot)) {
        scan_active_member(incoming, slot, hash);
    } else {
        scan_down_member(incoming, slot, hash);
    }
}

/* ---- the Share ---- */

static bool put_member(selkie *engine, struct selkie_writer *writer, uint32_t slot) {
    return members_has(&engine->members, slot) && packet_put_slot(engine, writer, slot);
}

/* Writes the members that the asker lacks, as many as fit. Returns their number. */
static uint32_t put_missing(selkie *engine, struct selkie_writer *writer, const struct repair_incoming *incoming) {
    uint32_t maximum = REPAIR_MISSING_MAX, count = 0;
    uint32_t listed = incoming->missing_count < maximum ? incoming->missing_count : maximum;
    for (uint32_t i = 0; i < listed; i++) {
        uint32_t slot = incoming->missing[i];
        if (!known_alive_allows(engine, members_identity(&engine->members, slot))) {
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
static bool put_disputed(selkie *engine, struct selkie_writer *writer, uint32_t slot, uint8_t attempts) {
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
    return attempts >= REPAIR_ATTEMPTS_BEFORE_FALLBACK && packet_put_member(engine, writer, &failed);
}

static void put_share(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct repair_incoming *incoming = (const struct repair_incoming *)ctx;
    struct selkie_writer count_writer = *writer;
    if (writer->left < SHARE_COUNT + SHARE_FIELDS) { /* the codec wrote a longer header than it promised */
        return;
    }
    writer_take(writer, SHARE_COUNT);
    writer->left -= SHARE_FIELDS;
    uint32_t count = 0;
    for (uint32_t i = 0; i < incoming->disputed_count; i++) {
        count += put_disputed(engine, writer, incoming->disputed[i], incoming->request.attempts) ? 1 : 0;
    }
    count += put_missing(engine, writer, incoming);
    writer->left += SHARE_FIELDS;
    writer_put_big16(&count_writer, count);
    writer_put_number(writer, view_digest_with(engine, incoming->requester.as.bytes), 8);
    writer_put_number(writer, incoming->request.salt, 4);
}

/* Sends the Share, and then a notice to the failed members. If one of them is alive, its answer ends the difference.
 * Returns true if the asker knows a member that we lack. */
static bool send_share(selkie *engine) {
    struct repair_incoming *incoming = &engine->repair.work->incoming;
    if (incoming->common_sum == incoming->request.known) {
        incoming->disputed_count = 0; /* all that the asker knows is active here, so the filter erred */
    }
    if (packet_fits_update(engine, SHARE_FIELDS)) {
        packet_send_body(engine, SELKIE_SHARE, incoming->requester.as.bytes, put_share, incoming);
    }
    data_send_digest(engine, incoming->requester.as.bytes);
    for (uint32_t i = 0; i < incoming->disputed_count; i++) {
        uint32_t slot = incoming->disputed[i];
        if (members_has(&engine->members, slot) && !members_is_active(&engine->members, slot) &&
            !members_is_final(&engine->members, slot)) {
            send_notice(engine, members_identity(&engine->members, slot));
        }
    }
    return incoming->missing_count == 0 && !incoming->digests_match;
}

bool repair_response_continue(selkie *engine) {
    struct repair_incoming *incoming = &engine->repair.work->incoming;
    struct repair_part part = repair_part_begin(engine, &incoming->scan);
    uint32_t slot;
    while ((slot = repair_part_next(engine, &part)) != SELKIE_NO_SLOT) {
        scan_member(engine, incoming, slot);
    }
    return repair_part_end(engine, &incoming->scan, REPAIR_SCAN_RESPONSE, part) && send_share(engine);
}

static bool parse_request(struct repair_incoming *incoming, struct selkie_reader fields) {
    struct repair_request *request = &incoming->request;
    uint64_t salt = 0, slices = 0, slice = 0, attempts = 0;
    if (!reader_get_number(&fields, &salt, 4) || !reader_get_number(&fields, &request->known, 8) ||
        !reader_get_number(&fields, &slices, 2) || !reader_get_number(&fields, &slice, 2) ||
        !reader_get_number(&fields, &attempts, 1) || fields.left == 0 || fields.left > REPAIR_FILTER_MAX) {
        return false;
    }
    request->salt = (uint32_t)salt;
    request->slices = (uint16_t)slices;
    request->slice = (uint16_t)slice;
    request->attempts = (uint8_t)attempts;
    request->filter.bytes = incoming->filter;
    request->filter.size = (uint32_t)fields.left;
    request->filter.salt = request->salt;
    memcpy(incoming->filter, fields.next, fields.left);
    return true;
}

int repair_respond(selkie *engine, const void *requester, struct selkie_reader fields, bool digests_match,
                   bool *we_miss_member) {
    struct repair_incoming *incoming = &engine->repair.work->incoming;
    *we_miss_member = false;
    if (incoming->scan.is_running) {
        return SELKIE_OK; /* one at a time: the asker will ask another member */
    }
    if (!parse_request(incoming, fields)) {
        return SELKIE_E_MALFORMED_PACKET;
    }
    identity_copy(&engine->type, &incoming->requester, requester);
    incoming->scan.next_slot = 0;
    incoming->digests_match = digests_match;
    incoming->common_sum = 0;
    incoming->missing_count = 0;
    incoming->disputed_count = 0;
    uint64_t own = view_hash(engine, engine->identity.as.bytes);
    if (repair_in_slice(&incoming->request, own) && filter_has(&incoming->request.filter, own)) {
        incoming->common_sum += own;
    }
    *we_miss_member = repair_response_continue(engine);
    return SELKIE_OK;
}
