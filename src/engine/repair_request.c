/* Sends requests. Members that do not know the message Sync answer only an Announce, so until a Share has come, every
 * other request is an Announce. */
#include "engine/repair.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "engine/config.h"
#include "engine/packet.h"
#include "engine/state.h"
#include "engine/view.h"

static void put_ask(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    const struct repair_ask *ask = (const struct repair_ask *)ctx;
    writer_put_big16(writer, 0); /* no updates */
    writer_put_number(writer, view_digest(engine), 8);
    writer_put_number(writer, ask->salt, 4);
    writer_put_number(writer, ask->known, 8);
    writer_put_number(writer, ask->slices, 2);
    writer_put_number(writer, ask->slice, 2);
    writer_put_number(writer, ask->fruitless, 1);
    unsigned char *filter = writer_take(writer, ask->filter.size);
    if (filter) {
        memcpy(filter, ask->filter.bytes, ask->filter.size);
    }
}

/* Returns how many bytes a packet has for a filter. */
static uint32_t filter_room(const selkie *engine) {
    enum { COUNT = 2, FIELDS = 25 };
    size_t taken = config_header_most(&engine->codec, &engine->cluster) + COUNT + FIELDS;
    size_t packet = engine->config.max_packet_size;
    size_t room = packet > taken ? packet - taken : 0;
    return room < REPAIR_FILTER_MAX ? (uint32_t)room : (uint32_t)REPAIR_FILTER_MAX;
}

/* Starts a filter of all active members and ourselves, or of the next slice of them. Returns false if there is no room
 * for it. */
static bool begin_ask(selkie *engine, struct repair_ask *ask) {
    struct repair *repair = &engine->repair;
    uint32_t room = filter_room(engine);
    if (room == 0) {
        return false;
    }
    uint64_t wanted = ((uint64_t)engine->members.active + 1) * FILTER_BITS / 8 + 8;
    uint64_t slices = (wanted + room - 1) / room;
    repair->slices = (uint16_t)(slices < UINT16_MAX ? slices : UINT16_MAX);
    repair->slice = (uint16_t)((repair->slice + 1) % repair->slices);
    repair->salt = random_next(&engine->random);
    ask->salt = repair->salt;
    ask->known = 0;
    ask->slices = repair->slices;
    ask->slice = repair->slice;
    ask->fruitless = repair->fruitless;
    ask->filter.salt = ask->salt;
    ask->filter.size = (uint32_t)(wanted / slices < room ? wanted / slices : room);
    memset(ask->filter.bytes, 0, ask->filter.size);
    return true;
}

static void add(const selkie *engine, struct repair_ask *ask, const void *identity) {
    uint64_t hash = view_hash(engine, identity);
    if (repair_in_slice(ask, hash)) {
        filter_add(&ask->filter, hash);
        ask->known += hash;
    }
}

void repair_ask_go_on(selkie *engine) {
    struct repair_asking *asking = &engine->repair.work->asking;
    struct repair_part part = repair_part_begin(engine, &asking->walk);
    uint32_t slot;
    while ((slot = repair_part_next(engine, &part)) != SELKIE_NO_SLOT) {
        if (members_is_active(&engine->members, slot)) {
            add(engine, &asking->ask, members_identity(&engine->members, slot));
        }
    }
    if (repair_part_end(engine, &asking->walk, REPAIR_ASKS, part)) {
        packet_send_body(engine, SELKIE_SYNC, asking->to.as.bytes, put_ask, &asking->ask);
    }
}

void repair_ask_member(selkie *engine, const void *to) {
    struct repair *repair = &engine->repair;
    struct repair_asking *asking = &repair->work->asking;
    if (asking->walk.runs) {
        return;
    }
    identity_copy(&engine->type, &asking->to, to);
    bool announce = !repair->understood && repair->fruitless % 2 == 0;
    repair->fruitless = repair->fruitless < UINT8_MAX ? (uint8_t)(repair->fruitless + 1) : (uint8_t)UINT8_MAX;
    asking->ask.filter.bytes = asking->filter;
    if (announce || !begin_ask(engine, &asking->ask)) {
        packet_send(engine, SELKIE_ANNOUNCE, asking->to.as.bytes, NULL, 0);
        return;
    }
    asking->walk.next_slot = 0;
    add(engine, &asking->ask, engine->identity.as.bytes);
    repair_ask_go_on(engine);
}
