/* The fields of MemberData messages (P18.4, P18.5). */
#include "engine/data.h"

#include "base/cursor.h"
#include "engine/config.h"
#include "engine/packet.h"
#include "engine/state.h"

size_t data_packet_space(const selkie *engine) {
    enum { COUNT = 2 };
    size_t overhead = config_header_max(&engine->codec, &engine->cluster) + COUNT;
    return engine->config.max_packet_size > overhead ? engine->config.max_packet_size - overhead : 0;
}

/* P18.9: an item must fit into a response, which is the message with the most other fields. */
size_t selkie_data_limit(const selkie *engine) {
    enum { MORE = 1, ITEM_FIELDS = 4 + 2 }; /* the flag `more`; the version and the size */
    size_t overhead = (size_t)DATA_REQUEST_FIELDS + MORE + engine->codec.member_max + ITEM_FIELDS;
    size_t space = data_packet_space(engine);
    size_t limit = engine->fixed_memory ? engine->data_space : SELKIE_DATA_MAX;
    if (!state_has_repair(engine) || space <= overhead) {
        return 0;
    }
    space -= overhead;
    return space < limit ? space : limit;
}

void data_put_kind(struct selkie_writer *writer, enum data_kind kind) {
    writer_put_big16(writer, 0); /* the update count */
    writer_put_number(writer, kind, 1);
}

/* ---- requests and responses ---- */

void data_put_request(const selkie *engine, struct selkie_writer *writer, enum data_kind kind, uint32_t salt,
                      struct data_part part) {
    data_put_kind(writer, kind);
    writer_put_number(writer, data_digest(engine), 8);
    writer_put_number(writer, salt, 4);
    writer_put_number(writer, part.depth, 1);
    writer_put_number(writer, part.bits, 1);
}

bool data_get_request(struct selkie_reader *fields, struct data_request *request) {
    uint64_t salt = 0, depth = 0, bits = 0;
    if (!reader_get_number(fields, &request->digest, 8) || !reader_get_number(fields, &salt, 4) ||
        !reader_get_number(fields, &depth, 1) || !reader_get_number(fields, &bits, 1)) {
        return false;
    }
    if (depth > DATA_DEPTH_MAX || bits >> depth != 0) {
        return false; /* P18.6: no such part exists */
    }
    request->salt = (uint32_t)salt;
    request->part.depth = (uint8_t)depth;
    request->part.bits = (uint8_t)bits;
    return true;
}

/* ---- items ---- */

/* Writes one item: its owner, version, size and bytes. Returns false, and leaves the writer unchanged, if it does not
 * fit. */
static bool put_item(selkie *engine, struct selkie_writer *writer, uint32_t number) {
    const struct data_item *item = data_at(engine, number);
    struct selkie_writer before = *writer;
    struct selkie_member owner;
    const void *identity =
        item->slot == DATA_OWN ? engine->identity.as.bytes : members_identity(&engine->members, item->slot);
    member_init(&owner, identity, 0, SELKIE_ALIVE);
    bool written = packet_put_member(engine, writer, &owner) && writer_put_number(writer, item->version, 4) &&
                   writer_put_number(writer, item->size, 2);
    if (written && item->size > 0) {
        written = writer_put_bytes(writer, item->bytes, item->size);
    }
    if (!written) {
        *writer = before;
    }
    return written;
}

void data_put_items(selkie *engine, struct selkie_writer *writer, const struct data_list *list) {
    uint32_t items_written = 0;
    while (items_written < list->count && put_item(engine, writer, list->items[items_written])) {
        items_written++;
    }
    engine->data->items_written = items_written;
}
