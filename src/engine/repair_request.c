/* Sends requests. Members that do not know the message Sync answer only an Announce, so until a Share has come, every
 * other request is an Announce. */
#include "engine/repair.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "engine/config.h"
#include "engine/packet.h"
#include "engine/state.h"
#include "engine/view.h"

static void put_repair_request(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct repair_request *request = (const struct repair_request *)ctx;
    writer_put_big16(writer, 0); /* no updates */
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

/* Returns how many bytes a packet has for a filter. */
static uint32_t filter_space(const selkie *engine) {
    enum { COUNT = 2, FIELDS = 25 };
    size_t overhead = config_header_max(&engine->codec, &engine->cluster) + COUNT + FIELDS;
    size_t packet = engine->config.max_packet_size;
    size_t space = packet > overhead ? packet - overhead : 0;
    return space < REPAIR_FILTER_MAX ? (uint32_t)space : (uint32_t)REPAIR_FILTER_MAX;
}

/* Starts a filter of all active members and ourselves, or of the next slice of them. Returns false if there is no room
 * for it. */
static bool begin_request(selkie *engine, struct repair_request *request) {
    struct repair *repair = &engine->repair;
    uint32_t space = filter_space(engine);
    if (space == 0) {
        return false;
    }
    uint64_t wanted = ((uint64_t)engine->members.active + 1) * FILTER_BITS / 8 + 8;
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
        return;
    }
    identity_copy(&engine->type, &outgoing->to, to);
    bool announce = !repair->got_share && repair->attempts % 2 == 0;
    repair->attempts = repair->attempts < UINT8_MAX ? (uint8_t)(repair->attempts + 1) : (uint8_t)UINT8_MAX;
    outgoing->request.filter.bytes = outgoing->filter;
    if (announce || !begin_request(engine, &outgoing->request)) {
        packet_send(engine, SELKIE_ANNOUNCE, outgoing->to.as.bytes, NULL, 0);
        return;
    }
    outgoing->scan.next_slot = 0;
    add_to_filter(engine, &outgoing->request, engine->identity.as.bytes);
    repair_request_continue(engine);
}
