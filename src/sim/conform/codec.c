/* Tests a codec: it decodes what it encodes, keeps its limits, refuses packets and buffers that are too short, and
 * decodes random bytes only to values that exist. */
#include "sim/conform/wire.h"
#include "sim/memory.h"

#include <stdlib.h>
#include <string.h>

enum { FILL = 0xa5, OTHER_FILL = 0x3c, SPARE = 64, BITS = 8, THOROUGH_ROUNDS = 4 };

/* Memory that the checks of a codec use, and an item with its bytes. */
struct bench {
    size_t room;           /* enough for any header or member, and SPARE bytes */
    unsigned char *bytes;  /* the bytes that were written first */
    size_t size;           /* the size of those */
    unsigned char *memory; /* `room` bytes and a guard */
    unsigned char *exact;  /* memory for bytes that end exactly where it ends */
    struct item item;
};

static const char *encoder(const struct item *item) {
    return item->is_member ? "encode_member" : "encode_header";
}

static const char *decoder(const struct item *item) {
    return item->is_member ? "decode_member" : "decode_header";
}

/* Copies the bytes to the end of a block of memory, so that a sanitizer sees a read past their end. */
static const unsigned char *at_the_end(struct bench *bench, const unsigned char *bytes, size_t size) {
    unsigned char *place = bench->exact + bench->room - size;
    memmove(place, bytes, size);
    return place;
}

/* ---- Things to try ---- */

static uint16_t any_incarnation(struct conform *conform) {
    static const uint16_t edges[] = {0, 1, 62, 63, 64, 127, 128, 250, 251, 255, 256, 16383, 16384, 32767, 32768, 65535};
    uint32_t choice = conform_random(conform, 2 * sizeof edges / sizeof *edges);
    return choice < sizeof edges / sizeof *edges ? edges[choice] : (uint16_t)conform_random(conform, 65536);
}

static void name(struct conform *conform, struct item *item, unsigned place) {
    memcpy(item->identities[place], conform_any_sample(conform), conform->type.size);
}

static struct item a_header(struct conform *conform, uint8_t message) {
    struct item item = {.kind = message, .incarnation = any_incarnation(conform)};
    item.has_third = selkie_message_has_peer(message);
    item.number = selkie_message_has_number(message) ? (uint8_t)conform_random(conform, 256) : 0;
    name(conform, &item, 0);
    name(conform, &item, 1);
    if (item.has_third) {
        name(conform, &item, 2);
    }
    return item;
}

static struct item a_member(struct conform *conform, uint8_t state, bool left, bool accused) {
    struct item item = {.is_member = true, .kind = state, .incarnation = any_incarnation(conform)};
    item.flags = left ? (uint8_t)SELKIE_LEFT : (uint8_t)0;
    item.has_third = accused;
    name(conform, &item, 0);
    if (accused) {
        name(conform, &item, 1);
    }
    return item;
}

/* The items to test: headers of all messages, members in all states, and what else the codec can carry. */
enum { KINDS = (int)SELKIE_MESSAGE_COUNT + (int)SELKIE_DOWN + 1 + 3 };

/* Returns the SELKIE_CAN flag that a codec needs for this message, or 0. */
static uint32_t capability_for(unsigned message) {
    if (message == SELKIE_NACK) {
        return SELKIE_CAN_NACK;
    }
    return message > SELKIE_NACK ? SELKIE_CAN_SYNC : 0;
}

static bool an_item(struct conform *conform, unsigned kind, struct item *item) {
    unsigned state = kind - SELKIE_MESSAGE_COUNT; /* only looked at if kind is that large */
    if (kind < SELKIE_MESSAGE_COUNT) {
        *item = a_header(conform, (uint8_t)kind);
        uint32_t needs = capability_for(kind);
        return (conform->codec.can & needs) == needs;
    } else if (state <= SELKIE_DOWN) {
        *item = a_member(conform, (uint8_t)state, false, false);
    } else if (state == SELKIE_DOWN + 1) {
        *item = a_member(conform, SELKIE_DOWN, true, false);
        return (conform->codec.can & SELKIE_CAN_LEFT) != 0;
    } else if (state == SELKIE_DOWN + 2) {
        *item = a_member(conform, SELKIE_SUSPECT, false, true);
        return (conform->codec.can & SELKIE_CAN_ACCUSER) != 0;
    } else {
        *item = a_header(conform, SELKIE_PING_REQ);
        item->flags = SELKIE_NACK_WANTED;
        return (conform->codec.can & SELKIE_CAN_NACK) != 0;
    }
    return true;
}

/* ---- Encoding and decoding ---- */

static bool try_limits(struct conform *conform, const struct item *item, size_t size) {
    const struct selkie_codec *codec = &conform->codec;
    char text[ITEM_TEXT_SIZE];
    item_describe(item, text);
    if (!item->is_member && !item->has_third && size > codec->header_max) {
        return conform_wrong(conform, "codec: header_max is %u, and %s took %zu bytes", (unsigned)codec->header_max,
                             text, size);
    }
    if (item->is_member && size > codec->member_max) {
        return conform_wrong(conform, "codec: member_max is %u, and %s took %zu bytes", (unsigned)codec->member_max,
                             text, size);
    }
    return !item->is_member || size >= codec->member_min ||
           conform_wrong(conform, "codec: member_min is %u, and %s took %zu bytes", (unsigned)codec->member_min, text,
                         size);
}

/* Encodes bench->item to bench->bytes, twice. */
static bool try_writing(struct conform *conform, struct bench *bench) {
    char text[ITEM_TEXT_SIZE];
    const struct item *item = &bench->item;
    size_t again;
    if (!wire_write(conform, item, bench->bytes, bench->room - SPARE, FILL, &bench->size)) {
        return false;
    }
    if (bench->size == ITEM_REFUSED) {
        return conform_wrong(conform, "%s: refused %s, with room for %zu bytes", encoder(item),
                             item_describe(item, text), bench->room - SPARE);
    }
    if (bench->size == 0) {
        return conform_wrong(conform, "%s: returned true and wrote nothing, for %s", encoder(item),
                             item_describe(item, text));
    }
    if (!try_limits(conform, item, bench->size) ||
        !wire_write(conform, item, bench->memory, bench->room - SPARE, OTHER_FILL, &again)) {
        return false;
    }
    return (again == bench->size && memcmp(bench->bytes, bench->memory, again) == 0) ||
           conform_wrong(conform, "%s: did not write the same %zu bytes the second time, for %s", encoder(item),
                         bench->size, item_describe(item, text));
}

static bool try_read(struct conform *conform, const struct bench *bench, const struct item_read *read,
                     const char *where) {
    const struct item *item = &bench->item;
    char text[ITEM_TEXT_SIZE], difference[ITEM_DIFFERENCE_SIZE];
    item_describe(item, text);
    if (read->error != SELKIE_OK) {
        return conform_wrong(conform, "%s: refused with %s what was written, %s, %s", decoder(item),
                             selkie_error_name(read->error), text, where);
    }
    if (!item_is_same(conform, item, &read->item, difference)) {
        return conform_wrong(conform, "%s: %s, in %s, %s", decoder(item), difference, text, where);
    }
    return read->consumed == bench->size || conform_wrong(conform, "%s: read %zu of the %zu bytes of %s, %s",
                                                          decoder(item), read->consumed, bench->size, text, where);
}

/* Decodes bench->bytes with other bytes after them, and with none. */
static bool try_reading(struct conform *conform, struct bench *bench) {
    bool is_member = bench->item.is_member;
    struct item_read read;
    memcpy(bench->memory, bench->bytes, bench->size);
    for (unsigned i = 0; i < 3; i++) {
        static const unsigned char after[] = {0, 0xff, 0x01};
        memset(bench->memory + bench->size, after[i], SPARE);
        if (!wire_read(conform, is_member, bench->memory, bench->size + SPARE, i == 0 ? FILL : OTHER_FILL, &read) ||
            !try_read(conform, bench, &read, "followed by other bytes")) {
            return false;
        }
    }
    const unsigned char *exact = at_the_end(bench, bench->bytes, bench->size);
    return wire_read(conform, is_member, exact, bench->size, FILL, &read) &&
           try_read(conform, bench, &read, "followed by nothing");
}

/* ---- Short buffers and packets ---- */

static bool try_too_little_room(struct conform *conform, struct bench *bench, size_t room) {
    const struct item *item = &bench->item;
    char text[ITEM_TEXT_SIZE];
    size_t written;
    if (!wire_write(conform, item, bench->memory, room, FILL, &written)) {
        return false;
    }
    return written == ITEM_REFUSED ||
           conform_wrong(conform, "%s: returned true with room for %zu of the %zu bytes of %s", encoder(item), room,
                         bench->size, item_describe(item, text));
}

/* At first the missing bytes are in memory, after the end, to find codecs that read them. */
static bool try_too_few_bytes(struct conform *conform, struct bench *bench, size_t size) {
    const struct item *item = &bench->item;
    char text[ITEM_TEXT_SIZE];
    struct item_read read;
    if (!wire_read(conform, item->is_member, bench->bytes, size, FILL, &read)) {
        return false;
    }
    if (read.error != SELKIE_OK &&
        !wire_read(conform, item->is_member, at_the_end(bench, bench->bytes, size), size, FILL, &read)) {
        return false;
    }
    return read.error != SELKIE_OK || conform_wrong(conform, "%s: took %zu of the %zu bytes of %s for whole",
                                                    decoder(item), size, bench->size, item_describe(item, text));
}

static bool try_cut_off(struct conform *conform, struct bench *bench) {
    for (size_t size = 0; size < bench->size; size++) {
        if (!try_too_little_room(conform, bench, size) || !try_too_few_bytes(conform, bench, size)) {
            return false;
        }
    }
    return true;
}

/* ---- Random bytes ---- */

static bool try_sanity(struct conform *conform, const struct item *item) {
    if (!item->is_member && item->kind >= SELKIE_MESSAGE_COUNT) {
        return conform_wrong(conform, "decode_header: made message %u out of junk; there are %u", (unsigned)item->kind,
                             (unsigned)SELKIE_MESSAGE_COUNT);
    }
    if (!item->is_member) {
        bool of_nacks = item->kind == SELKIE_NACK || item->flags != 0;
        return !of_nacks || (conform->codec.can & SELKIE_CAN_NACK) != 0 ||
               conform_wrong(conform, "decode_header: gave a nack, or a flag, which codec.can does not claim");
    }
    if (item->kind > SELKIE_DOWN) {
        return conform_wrong(conform, "decode_member: made state %u out of junk; there are %u", (unsigned)item->kind,
                             (unsigned)SELKIE_DOWN + 1);
    }
    if ((item->flags & SELKIE_LEFT) != 0 && (conform->codec.can & SELKIE_CAN_LEFT) == 0) {
        return conform_wrong(conform, "decode_member: gave SELKIE_LEFT, which codec.can does not claim");
    }
    return !item->has_third || (conform->codec.can & SELKIE_CAN_ACCUSER) != 0 ||
           conform_wrong(conform, "decode_member: gave an accuser, which codec.can does not claim");
}

/* An item that was decoded from random bytes can be encoded, and then decodes to the same item. */
static bool try_rewriting(struct conform *conform, struct bench *bench, const struct item *junk) {
    char text[ITEM_TEXT_SIZE], difference[ITEM_DIFFERENCE_SIZE];
    struct item_read read;
    size_t size;
    item_describe(junk, text);
    if (!try_sanity(conform, junk) || !wire_write(conform, junk, bench->memory, bench->room - SPARE, FILL, &size)) {
        return false;
    }
    if (size == ITEM_REFUSED) {
        return conform_wrong(conform, "%s: read something out of junk that %s refuses to write: %s", decoder(junk),
                             encoder(junk), text);
    }
    if (!try_limits(conform, junk, size) ||
        !wire_read(conform, junk->is_member, bench->memory, size, OTHER_FILL, &read)) {
        return false;
    }
    if (read.error != SELKIE_OK) {
        return conform_wrong(conform, "%s: read something out of junk that it refuses when it is written again: %s",
                             decoder(junk), text);
    }
    return item_is_same(conform, junk, &read.item, difference) ||
           conform_wrong(conform,
                         "%s: read something out of junk that changes when it is written and read again: %s, in %s",
                         decoder(junk), difference, text);
}

static bool is_same_read(const struct conform *conform, const struct item_read *a, const struct item_read *b) {
    char difference[ITEM_DIFFERENCE_SIZE];
    if (a->error != SELKIE_OK || b->error != SELKIE_OK) {
        return a->error == b->error;
    }
    return a->consumed == b->consumed && item_is_same(conform, &a->item, &b->item, difference);
}

/* Decodes `size` bytes of bench->bytes three times: with different bytes after the end, and with none. */
static bool try_junk(struct conform *conform, struct bench *bench, size_t size) {
    struct item *item = &bench->item;
    struct item_read first, second, third;
    memset(bench->bytes + size, 0, bench->room - size);
    if (!wire_read(conform, item->is_member, bench->bytes, size, FILL, &first)) {
        return false;
    }
    memset(bench->bytes + size, 0xff, bench->room - size);
    if (!wire_read(conform, item->is_member, bench->bytes, size, OTHER_FILL, &second)) {
        return false;
    }
    if (!is_same_read(conform, &first, &second)) {
        return conform_wrong(conform,
                             "%s: did not read the same %zu bytes alike twice: it keeps something from call to call, "
                             "reads past the end, or leaves bytes of an identity unwritten",
                             decoder(item), size);
    }
    if (!wire_read(conform, item->is_member, at_the_end(bench, bench->bytes, size), size, FILL, &third)) {
        return false;
    }
    return first.error != SELKIE_OK || try_rewriting(conform, bench, &first.item);
}

static void flip_bits(struct conform *conform, struct bench *bench) {
    for (uint32_t flips = 1 + conform_random(conform, 3); flips > 0; flips--) {
        uint32_t at = conform_random(conform, (uint32_t)bench->size);
        bench->bytes[at] ^= (unsigned char)(1u << conform_random(conform, BITS));
    }
}

static void fill_with_junk(struct conform *conform, struct bench *bench) {
    uint32_t shape = conform_random(conform, 3);
    for (size_t i = 0; i < bench->room; i++) {
        uint32_t byte = conform_random(conform, 256);
        if (shape == 1) {
            byte = byte % 4; /* near 0 */
        } else if (shape == 2) {
            byte = 0xff - byte % 4; /* near 255 */
        }
        bench->bytes[i] = (unsigned char)byte;
    }
}

/* ---- The whole test ---- */

/* `thoroughly`: with every number of missing bytes, not only with a random one. */
static bool try_good(struct conform *conform, struct bench *bench, bool thoroughly) {
    if (!try_writing(conform, bench) || !try_reading(conform, bench)) {
        return false;
    }
    if (thoroughly) {
        return try_cut_off(conform, bench);
    }
    size_t size = conform_random(conform, (uint32_t)bench->size);
    return try_too_little_room(conform, bench, size) && try_too_few_bytes(conform, bench, size);
}

/* Decodes valid bytes again after damaged ones, to find codecs that keep state. */
static bool try_bad(struct conform *conform, struct bench *bench) {
    struct item_read read;
    unsigned char first = bench->bytes[0];
    bench->bytes[0] = (unsigned char)(first + 1 + conform_random(conform, UINT8_MAX));
    if (!wire_read(conform, bench->item.is_member, bench->bytes, bench->size, FILL, &read)) {
        return false;
    }
    bench->bytes[0] = first;
    if (!try_reading(conform, bench)) {
        return false;
    }
    flip_bits(conform, bench);
    if (!try_junk(conform, bench, bench->size)) {
        return false;
    }
    fill_with_junk(conform, bench);
    return try_junk(conform, bench, conform_random(conform, (uint32_t)(bench->room - SPARE)));
}

static bool try_all(struct conform *conform, struct bench *bench) {
    for (unsigned i = 0; i < THOROUGH_ROUNDS * KINDS; i++) {
        if (an_item(conform, i % KINDS, &bench->item) && !try_good(conform, bench, true)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < conform->order.rounds; i++) {
        if (an_item(conform, conform_random(conform, KINDS), &bench->item) &&
            (!try_good(conform, bench, false) || !try_bad(conform, bench))) {
            return false;
        }
    }
    return true;
}

/* Returns room for twice the codec's limits, so that a codec that exceeds them is reported for that. */
static size_t room_for(const struct selkie_codec *codec) {
    size_t header = (size_t)codec->header_max + codec->identity_size, member = codec->member_max;
    return 2 * (header > member ? header : member) + (size_t)SELKIE_IDENTITY_MAX + SPARE;
}

bool conform_codec(struct conform *conform) {
    if (conform->order.codec == NULL) { /* the packed codec, which needs no test */
        return true;
    }
    struct bench bench = {.room = room_for(&conform->codec)};
    bench.bytes = sim_realloc(NULL, 1, bench.room + CONFORM_GUARD);
    bench.memory = sim_realloc(NULL, 1, bench.room + CONFORM_GUARD);
    bench.exact = sim_realloc(NULL, 1, bench.room);
    bool conforms = try_all(conform, &bench);
    free(bench.bytes);
    free(bench.memory);
    free(bench.exact);
    return conforms;
}
