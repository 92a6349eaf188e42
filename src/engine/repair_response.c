/* Responds to a repair request with a Share (P17.11, P17.12). repair.h explains the protocol.
 *
 * A scan compares our members with the request's Bloom filter. A *scan* is one pass over the member table. It runs in
 * *parts* of a limited number of slots, one part in each call, and the timer RepairPart starts the next part. A request
 * may cover only one *slice* of the members, which is chosen by hash.
 *
 * A request also has `member_hash_sum`, the sum of the hashes of all members in its filter. Unlike the filter it is
 * exact, so it can expose false positives.
 *
 * An active member that is not in the filter is *missing* at the requester. A Down member that is in the filter is
 * *disputed*, because the requester seems to consider it active. A *failed* member is Down but not final, so it may
 * still refute. */
#include "engine/repair.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "engine/packet.h"
#include "engine/recovery.h"
#include "engine/state.h"
#include "engine/view.h"

enum { SHARE_COUNT_BYTES = 2, SHARE_TRAILER_BYTES = 12 }; /* the bytes before and after the updates of a Share */

/* ---- scanning the member table ---- */

/* An active member is either in the requester's filter, or missing at the requester. All missing members are counted,
 * but only as many are listed as a Share can hold. */
static void scan_active_member(struct repair_incoming *incoming, uint32_t slot, uint64_t hash) {
    if (filter_has(&incoming->request.filter, hash)) {
        incoming->common_hash_sum += hash;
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

/* Notes in `incoming` whether the member in this slot is missing, disputed, or active in both views. Skips a member
 * outside the request's slice, because the filter says nothing about it. */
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
    return members_slot_in_use(&engine->members, slot) && packet_put_slot(engine, writer, slot);
}

/* Writes the members that the requester is missing, as many as fit. Returns their number. */
static uint32_t put_missing(selkie *engine, struct selkie_writer *writer, const struct repair_incoming *incoming) {
    uint32_t maximum = REPAIR_MISSING_MAX, count = 0;
    /* The scan counted all missing members, but stored only the first ones. */
    uint32_t listed = incoming->missing_count < maximum ? incoming->missing_count : maximum;
    for (uint32_t i = 0; i < listed; i++) {
        uint32_t slot = incoming->missing[i];
        if (!known_alive_allows(engine, members_identity(&engine->members, slot))) {
            continue; /* P17.24: we were paused or cut off, and have no sign since that this member is alive */
        }
        if (!put_member(engine, writer, slot)) {
            break;
        }
        count++;
    }
    return count;
}

/* Writes a disputed member, and returns true if it did (P17.12). A final member is always written. A failed member is
 * normally left out, because it gets a notice and may refute. But after several unproductive requests
 * (`unproductive_requests`), the requester has evidently missed the failure. The member is then written as Suspect, so
 * that the requester's own timeout removes it. */
static bool put_disputed(selkie *engine, struct selkie_writer *writer, uint32_t slot, uint8_t unproductive_requests) {
    struct selkie_member failed;
    if (!members_slot_in_use(&engine->members, slot) || members_is_active(&engine->members, slot)) {
        return false; /* the member changed during the scan */
    }
    if (members_is_final(&engine->members, slot)) {
        return put_member(engine, writer, slot);
    }
    members_describe(&engine->members, slot, &failed);
    failed.state = SELKIE_SUSPECT;
    failed.flags = 0;
    failed.accuser = engine->identity.as.bytes;
    return unproductive_requests >= REPAIR_ATTEMPTS_BEFORE_FALLBACK && packet_put_member(engine, writer, &failed);
}

/* Writes the body of a Share for the scanned request in `ctx`: the update count, the disputed and the missing members,
 * and a trailer. The trailer has our digest, and the request's salt, by which the requester recognises the response. */
static void put_share(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct repair_incoming *incoming = (const struct repair_incoming *)ctx;
    struct selkie_writer count_writer = *writer; /* fills in the count once it is known */
    if (writer->left < SHARE_COUNT_BYTES + SHARE_TRAILER_BYTES) {
        return; /* the codec wrote a longer header than its header_max */
    }
    writer_take(writer, SHARE_COUNT_BYTES);
    writer->left -= SHARE_TRAILER_BYTES; /* keep the members from using the space of the trailer */
    uint32_t count = 0;
    for (uint32_t i = 0; i < incoming->disputed_count; i++) {
        if (put_disputed(engine, writer, incoming->disputed[i], incoming->request.unproductive_requests)) {
            count++;
        }
    }
    count += put_missing(engine, writer, incoming);
    writer->left += SHARE_TRAILER_BYTES;
    writer_put_big16(&count_writer, count);
    /* The requester counts itself in its digest, so we count it too, even if it is not in our table yet. */
    writer_put_number(writer, view_digest_with(engine, incoming->requester.as.bytes), 8);
    writer_put_number(writer, incoming->request.salt, 4);
}

/* Sends the Share, and then a notice to each disputed member that can refute. If such a member is alive, its refutation
 * resolves the mismatch. Returns true if the requester knows a member that we are missing. */
static bool send_share(selkie *engine) {
    struct repair_incoming *incoming = &engine->repair.work->incoming;
    /* member_hash_sum adds up the hashes that the requester put into the filter, and common_hash_sum those of our view
     * that we found in it. If they are equal, all of the requester's members are active here too, so the disputed
     * members were false positives of the filter. */
    bool has_all_of_filter = incoming->common_hash_sum == incoming->request.member_hash_sum;
    if (has_all_of_filter) {
        incoming->disputed_count = 0;
    }
    bool trailer_fits = packet_fits_update(engine, SHARE_TRAILER_BYTES); /* it takes the place of updates */
    if (trailer_fits) {
        packet_send_body(engine, SELKIE_SHARE, incoming->requester.as.bytes, put_share, incoming);
    }
    data_send_digest(engine, incoming->requester.as.bytes); /* the requester may be missing member data too */
    for (uint32_t i = 0; i < incoming->disputed_count; i++) {
        uint32_t slot = incoming->disputed[i];
        bool is_down = members_slot_in_use(&engine->members, slot) && !members_is_active(&engine->members, slot);
        if (is_down && !members_is_final(&engine->members, slot)) {
            send_notice(engine, members_identity(&engine->members, slot));
        }
    }
    /* P17.6: the difference is in another slice, and may be one that the requester cannot repair. If we replied with
     * requests, each of them would reset its backoff. */
    if (has_all_of_filter && incoming->request.unproductive_requests >= REPAIR_ATTEMPTS_BEFORE_FALLBACK) {
        return false;
    }
    /* If the views differ although the requester has all our members, it must have one that we lack. */
    return incoming->missing_count == 0 && !incoming->digests_match;
}

/* Scans the next part of the table, and sends the Share if that was the last part. Returns true only if the Share is
 * done and the requester knows a member that we are missing. */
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

/* Parses the fields that follow the digest (P17.2): the salt that identifies the request (4 bytes), the sum of the
 * hashes in its filter (8), the number of slices (2), the slice that it covers (2), and the number of unproductive
 * requests so far (1). The rest is the filter, which is copied, because the scan may outlast the packet. Returns false
 * if the fields are malformed. */
static bool parse_request(struct repair_incoming *incoming, struct selkie_reader fields) {
    struct repair_request *request = &incoming->request;
    uint64_t salt = 0, slice_count = 0, slice = 0, unproductive_requests = 0;
    if (!reader_get_number(&fields, &salt, 4) || !reader_get_number(&fields, &request->member_hash_sum, 8) ||
        !reader_get_number(&fields, &slice_count, 2) || !reader_get_number(&fields, &slice, 2) ||
        !reader_get_number(&fields, &unproductive_requests, 1) || fields.left == 0 || fields.left > REPAIR_FILTER_MAX) {
        return false;
    }
    request->salt = (uint32_t)salt;
    request->slice_count = (uint16_t)slice_count;
    request->slice = (uint16_t)slice;
    request->unproductive_requests = (uint8_t)unproductive_requests;
    request->filter.bytes = incoming->filter;
    request->filter.size = (uint32_t)fields.left;
    request->filter.salt = request->salt;
    memcpy(incoming->filter, fields.next, fields.left);
    return true;
}

/* Parses a request, and starts the scan that ends with sending the Share. Sets *we_miss_member if the scan finishes in
 * this call and shows that the requester knows a member that we lack. */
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
    incoming->common_hash_sum = 0;
    incoming->missing_count = 0;
    incoming->disputed_count = 0;
    /* common_hash_sum adds up the hashes of the members that are in both views. We are part of our own view, but the
     * scan will not find us in the member table. */
    uint64_t own_hash = view_hash(engine, engine->identity.as.bytes);
    if (repair_in_slice(&incoming->request, own_hash) && filter_has(&incoming->request.filter, own_hash)) {
        incoming->common_hash_sum += own_hash;
    }
    *we_miss_member = repair_response_continue(engine);
    return SELKIE_OK;
}
