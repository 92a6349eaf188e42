/* Writes and reads the fields of MemberData messages (P18.4, P18.5). A data request and its response start with the
 * same *header*: the sender's data digest, the salt of the request's Bloom filter, and the part.
 *
 * A request covers one *part* of the items: those whose owner's identity hash starts with a given prefix. The part's
 * `depth` is the length of its `prefix` in bits. The last argument of writer_put_number and reader_get_number is the
 * field's size in bytes. */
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

/* Returns the largest size of one member's data, or 0 if this engine cannot have member data. An item must fit into a
 * response, which is the message with the most other fields (P18.9). */
size_t selkie_data_limit(const selkie *engine) {
    enum {
        MORE_FLAG_BYTES = 1, /* a response says whether more items are missing */
        VERSION_AND_SIZE_BYTES = 4 + 2
    };
    size_t owner_bytes = engine->codec.member_max; /* an item names its owner as an encoded member */
    size_t overhead = (size_t)DATA_REQUEST_FIELDS + MORE_FLAG_BYTES + owner_bytes + VERSION_AND_SIZE_BYTES;
    size_t space = data_packet_space(engine);
    /* In caller-provided memory, each item has a fixed space for its bytes. */
    size_t limit = engine->in_caller_memory ? engine->data_bytes_per_item : SELKIE_DATA_MAX;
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

void data_put_request_header(const selkie *engine, struct selkie_writer *writer, enum data_kind kind, uint32_t salt,
                             struct data_part part) {
    data_put_kind(writer, kind);
    writer_put_number(writer, data_digest(engine), 8);
    writer_put_number(writer, salt, 4);
    writer_put_number(writer, part.depth, 1);
    writer_put_number(writer, part.prefix, 1);
}

/* Reads the header of a request or a response. Returns false if it is cut off, or names a part that does not exist. */
bool data_get_request_header(struct selkie_reader *fields, struct data_request *request) {
    uint64_t salt = 0, depth = 0, prefix = 0;
    if (!reader_get_number(fields, &request->digest, 8) || !reader_get_number(fields, &salt, 4) ||
        !reader_get_number(fields, &depth, 1) || !reader_get_number(fields, &prefix, 1)) {
        return false;
    }
    if (depth > DATA_DEPTH_MAX || prefix >> depth != 0) {
        return false; /* the prefix is too long, or its value does not fit into `depth` bits (P18.6) */
    }
    request->salt = (uint32_t)salt;
    request->part.depth = (uint8_t)depth;
    request->part.prefix = (uint8_t)prefix;
    return true;
}

/* ---- items ---- */

bool data_put_item(selkie *engine, struct selkie_writer *writer, uint32_t item_index) {
    const struct data_item *item = data_at(engine, item_index);
    struct selkie_writer before = *writer;
    struct selkie_member owner;
    /* The owner is encoded like an update. Only its identity matters. Our own item has the slot DATA_OWN. */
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
    while (items_written < list->count && data_put_item(engine, writer, list->items[items_written])) {
        items_written++;
    }
    engine->data->items_written = items_written;
}
