/* Builds and sends repair requests (P17.7 to P17.10). repair.h explains the protocol. */
#include "engine/repair.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "engine/config.h"
#include "engine/packet.h"
#include "engine/state.h"
#include "engine/view.h"

static void put_repair_request(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct repair_request *request = (const struct repair_request *)ctx;
    writer_put_big16(writer, 0); /* the update count */
    writer_put_number(writer, view_digest(engine), 8);
    writer_put_number(writer, request->salt, 4);
    writer_put_number(writer, request->known, 8);
    writer_put_number(writer, request->slices, 2);
    writer_put_number(writer, request->slice, 2);
    writer_put_number(writer, request->attempts, 1);
    unsigned char *filter = writer_take(writer, request->filter.size);
    if (filter) {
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
 * covers the next slice of it (P17.9). Returns false if packets are too small for any filter. */
static bool begin_request(selkie *engine, struct repair_request *request) {
    struct repair *repair = &engine->repair;
    uint32_t space = filter_space(engine);
    if (space == 0) {
        return false;
    }
    uint64_t wanted = ((uint64_t)engine->members.active + 1) * FILTER_BITS / 8 + 8; /* P17.8, in bytes */
    uint64_t slices = (wanted + space - 1) / space;
    repair->slices = (uint16_t)(slices < UINT16_MAX ? slices : UINT16_MAX);
    repair->slice = (uint16_t)((repair->slice + 1) % repair->slices);
    repair->salt = random_next(&engine->random);
    request->salt = repair->salt;
    request->known = 0;
    request->slices = repair->slices;
    request->slice = repair->slice;
    request->attempts = repair->attempts;
    request->filter.salt = request->salt;
    request->filter.size = (uint32_t)(wanted / slices < space ? wanted / slices : space);
    memset(request->filter.bytes, 0, request->filter.size);
    return true;
}

/* Adds a member to the filter, if it belongs to the request's slice. */
static void add_to_filter(const selkie *engine, struct repair_request *request, const void *identity) {
    uint64_t hash = view_hash(engine, identity);
    if (repair_in_slice(request, hash)) {
        filter_add(&request->filter, hash);
        request->known += hash;
    }
}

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

void repair_request_start(selkie *engine, const void *to) {
    struct repair *repair = &engine->repair;
    struct repair_outgoing *outgoing = &repair->work->outgoing;
    if (outgoing->scan.is_running) {
        return; /* the previous request is still being built */
    }
    identity_copy(&engine->type, &outgoing->to, to);
    /* P17.10: a member without repair replies only to an Announce. So until we have received a Share, every other
     * request is an Announce. */
    bool announce = !repair->got_share && repair->attempts % 2 == 0;
    if (repair->attempts < UINT8_MAX) {
        repair->attempts++; /* counts as unproductive until its response changes something */
    }
    outgoing->request.filter.bytes = outgoing->filter;
    if (announce || !begin_request(engine, &outgoing->request)) {
        packet_send(engine, SELKIE_ANNOUNCE, outgoing->to.as.bytes, NULL, 0);
        return;
    }
    outgoing->scan.next_slot = 0;
    add_to_filter(engine, &outgoing->request, engine->identity.as.bytes);
    repair_request_continue(engine);
}
