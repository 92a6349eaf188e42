/* Builds and sends repair requests (P17.7 to P17.10). repair.h explains the protocol.
 *
 * A filter of a large view does not fit into a packet. The members are then divided by hash into *slices*, and each
 * request covers one slice. Each request has a random *salt*, which varies the filter's false positives and identifies
 * the response. `unproductive_requests` counts the consecutive unproductive requests.
 *
 * A request also has `member_hash_sum`, the sum of the hashes of all members in its filter. Unlike the filter it is
 * exact, so it lets the responder detect false positives.
 *
 * The filter is built by a scan. A *scan* is one pass over the member table. It runs in *parts* of a limited number of
 * slots, one part in each call, and the timer RepairPart starts the next part. */
#include "engine/repair.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "engine/config.h"
#include "engine/packet.h"
#include "engine/state.h"
#include "engine/view.h"

/* Writes the body of a request, which is in `ctx`: no updates, our digest, the request's fields, and its filter
 * (P17.2). The last argument of writer_put_number is the field's size in bytes. */
static void put_repair_request(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct repair_request *request = (const struct repair_request *)ctx;
    writer_put_big16(writer, 0); /* the update count */
    writer_put_number(writer, view_digest(engine), 8);
    writer_put_number(writer, request->salt, 4);
    writer_put_number(writer, request->member_hash_sum, 8);
    writer_put_number(writer, request->slice_count, 2);
    writer_put_number(writer, request->slice, 2);
    writer_put_number(writer, request->unproductive_requests, 1);
    unsigned char *filter = writer_take(writer, request->filter.size);
    if (filter) { /* NULL if it does not fit, which the writer records as a failure */
        memcpy(filter, request->filter.bytes, request->filter.size);
    }
}

/* Returns the maximum size of a filter that fits into a request. */
static uint32_t filter_space(const selkie *engine) {
    enum { COUNT = 2, FIELDS = 25 }; /* the update count, and the fields before the filter (P17.2) */
    size_t overhead = config_header_max(&engine->codec, &engine->cluster) + COUNT + FIELDS;
    size_t packet = engine->config.max_packet_size;
    size_t space = packet > overhead ? packet - overhead : 0;
    return space < REPAIR_FILTER_MAX ? (uint32_t)space : (uint32_t)REPAIR_FILTER_MAX;
}

/* Prepares a request with an empty filter. If a filter of our whole view would not fit into a packet, the request
 * covers the next slice of the view (P17.9). Returns false if packets are too small for any filter. */
static bool begin_request(selkie *engine, struct repair_request *request) {
    struct repair *repair = &engine->repair;
    uint32_t max_bytes = filter_space(engine);
    if (max_bytes == 0) {
        return false;
    }
    /* P17.8: the filter has a fixed number of bits for each member, and a few more bytes so that it is never tiny. */
    enum { BITS_PER_MEMBER = FILTER_BITS, BITS_PER_BYTE = 8, EXTRA_BYTES = 8 };
    uint64_t view_size = (uint64_t)engine->members.active_count + 1; /* including ourselves */
    uint64_t total_bytes = view_size * BITS_PER_MEMBER / BITS_PER_BYTE + EXTRA_BYTES;
    uint64_t slices = (total_bytes + max_bytes - 1) / max_bytes; /* rounded up */
    repair->slice_count = (uint16_t)(slices < UINT16_MAX ? slices : UINT16_MAX);
    repair->slice = (uint16_t)((repair->slice + 1) % repair->slice_count);
    repair->salt = random_next(&engine->random);
    request->salt = repair->salt;
    request->member_hash_sum = 0;
    request->slice_count = repair->slice_count;
    request->slice = repair->slice;
    request->unproductive_requests = repair->unproductive_requests;
    request->filter.salt = request->salt;
    request->filter.size = (uint32_t)(total_bytes / slices < max_bytes ? total_bytes / slices : max_bytes);
    memset(request->filter.bytes, 0, request->filter.size);
    return true;
}

/* Adds a member to the filter, if it belongs to the request's slice. */
static void add_to_filter(const selkie *engine, struct repair_request *request, const void *identity) {
    uint64_t hash = view_hash(engine, identity);
    if (repair_in_slice(request, hash)) {
        filter_add(&request->filter, hash);
        request->member_hash_sum += hash;
    }
}

/* Adds the active members in the next part of the table to the filter of our request. Sends the request if that was the
 * last part, and otherwise repair_part_end schedules the next. */
void repair_request_continue(selkie *engine) {
    struct repair_outgoing *outgoing = &engine->repair.work->outgoing;
    struct repair_part part = repair_part_begin(engine, &outgoing->scan);
    uint32_t slot;
    while ((slot = repair_part_next(engine, &part)) != SELKIE_NO_SLOT) {
        if (members_is_active(&engine->members, slot)) {
            add_to_filter(engine, &outgoing->request, members_identity(&engine->members, slot));
        }
    }
    if (repair_part_end(engine, &outgoing->scan, REPAIR_SCAN_REQUEST, part)) {
        packet_send_body(engine, SELKIE_SYNC, outgoing->to.as.bytes, put_repair_request, &outgoing->request);
    }
}

/* Begins a request to `to`, with a filter that holds only ourselves, and starts the scan that completes and sends it.
 * Sends an Announce instead if the cluster may not support repair, or if packets are too small for a filter. The reply
 * to that is a Feed, which also lists members. */
void repair_request_start(selkie *engine, const void *to) {
    struct repair *repair = &engine->repair;
    struct repair_outgoing *outgoing = &repair->work->outgoing;
    if (outgoing->scan.is_running) {
        return; /* the previous request is still being built */
    }
    identity_copy(&engine->type, &outgoing->to, to);
    /* P17.10: a member without repair replies only to an Announce. So until we have received a Share, every other
     * request is an Announce. The real request comes first, because we have usually just received a Feed. */
    bool sends_announce = false; /* once the counter has stopped, because only a request can bring a Share */
    if (repair->unproductive_requests < UINT8_MAX) {
        sends_announce = !repair->has_received_share && repair->unproductive_requests % 2 == 1;
        repair->unproductive_requests++; /* counts as unproductive until its response changes something */
    }
    outgoing->request.filter.bytes = outgoing->filter;
    if (sends_announce || !begin_request(engine, &outgoing->request)) {
        packet_send(engine, SELKIE_ANNOUNCE, outgoing->to.as.bytes, NULL, 0);
        return;
    }
    outgoing->scan.next_slot = 0;
    add_to_filter(engine, &outgoing->request, engine->identity.as.bytes);
    repair_request_continue(engine);
}
