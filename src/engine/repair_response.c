/* Responds to a repair request with a Share (P17.11, P17.12). repair.h explains the protocol. */
#include "engine/repair.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "engine/packet.h"
#include "engine/recovery.h"
#include "engine/state.h"
#include "engine/view.h"

enum { SHARE_COUNT = 2, SHARE_FIELDS = 12 }; /* the bytes before and after the updates of a Share */

/* ---- scanning the member table ---- */

/* An active member is either in the requester's filter, or missing at the requester. All missing members are counted,
 * but only as many are listed as a Share can hold. */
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

/* A Down member that is in the filter is disputed: the requester seems to consider it active. */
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

/* Writes the members that the requester is missing, as many as fit. Returns their number. */
static uint32_t put_missing(selkie *engine, struct selkie_writer *writer, const struct repair_incoming *incoming) {
    uint32_t maximum = REPAIR_MISSING_MAX, count = 0;
    uint32_t listed = incoming->missing_count < maximum ? incoming->missing_count : maximum;
    for (uint32_t i = 0; i < listed; i++) {
        uint32_t slot = incoming->missing[i];
        if (!known_alive_allows(engine, members_identity(&engine->members, slot))) {
            continue; /* P17.24: our view is outdated, and this member may be gone */
        }
        if (!put_member(engine, writer, slot)) {
            break;
        }
        count++;
    }
    return count;
}

/* P17.12: writes a disputed member, and returns true if it did. A final member is always written. A failed member is
 * normally left out, because it gets a notice and may refute. If the requests stay unproductive, the requester
 * evidently missed the failure. The member is then written as Suspect, so that the requester's own timeout removes
 * it. */
static bool put_disputed(selkie *engine, struct selkie_writer *writer, uint32_t slot, uint8_t attempts) {
    struct selkie_member failed;
    if (!members_has(&engine->members, slot) || members_is_active(&engine->members, slot)) {
        return false; /* the member changed during the scan */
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
    if (writer->left < SHARE_COUNT + SHARE_FIELDS) { /* the codec wrote a longer header than its header_max */
        return;
    }
    writer_take(writer, SHARE_COUNT);
    writer->left -= SHARE_FIELDS; /* keep the members from using the space of the trailing fields */
    uint32_t count = 0;
    for (uint32_t i = 0; i < incoming->disputed_count; i++) {
        if (put_disputed(engine, writer, incoming->disputed[i], incoming->request.attempts)) {
            count++;
        }
    }
    count += put_missing(engine, writer, incoming);
    writer->left += SHARE_FIELDS;
    writer_put_big16(&count_writer, count);
    writer_put_number(writer, view_digest_with(engine, incoming->requester.as.bytes), 8);
    writer_put_number(writer, incoming->request.salt, 4);
}

/* Sends the Share, and then a notice to each disputed member that can refute. If such a member is alive, its refutation
 * resolves the mismatch. Returns true if the requester knows a member that we are missing. */
static bool send_share(selkie *engine) {
    struct repair_incoming *incoming = &engine->repair.work->incoming;
    /* If the sums match, every member that the requester knows is active in our table too. The disputed members were
     * then false positives of the filter. */
    if (incoming->common_sum == incoming->request.known) {
        incoming->disputed_count = 0;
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
    if (!repair_part_end(engine, &incoming->scan, REPAIR_SCAN_RESPONSE, part)) {
        return false;
    }
    return send_share(engine);
}

/* Parses the fields that follow the digest (P17.2), and copies the filter, because the scan may outlast the packet.
 * Returns false if the fields are malformed. */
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
        return SELKIE_OK; /* P17.11: one request at a time. The requester will try another member */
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
    /* We are part of our own view, but the scan will not find us in the member table. */
    uint64_t own = view_hash(engine, engine->identity.as.bytes);
    if (repair_in_slice(&incoming->request, own) && filter_has(&incoming->request.filter, own)) {
        incoming->common_sum += own;
    }
    *we_miss_member = repair_response_continue(engine);
    return SELKIE_OK;
}
