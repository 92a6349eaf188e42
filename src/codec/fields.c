/* Writes and reads the fields of a record. This file knows what each kind of field consists of; format.h knows how a
 * format writes numbers. */
#include "codec/fields.h"

#include "base/memory.h"
#include "base/utf8.h"

enum {
    IPV4_BYTES = 4,
    IPV6_BYTES = 16,
    MAPPED_BYTES = IPV6_BYTES - IPV4_BYTES, /* the bytes before an IPv4 address in an IPv4-mapped IPv6 address */
    PORT_BYTES = 2,
    LENGTH_WIDTH = 8,
    TAG_WIDTH = 4,
    TAG_V4 = 0,
    TAG_V6 = 1
};

/* A field consists of one of these parts, and some have a port after it. */
enum field_part { PART_RAW, PART_NUMBER, PART_TEXT, PART_IP };

struct field_shape {
    uint8_t part; /* enum field_part */
    uint8_t size; /* bytes of the part in memory; 0: selkie_field.size says how many */
    uint8_t port; /* bytes of the port: 0 or PORT_BYTES */
};

/* Indexed by enum selkie_field_kind. */
static const struct field_shape field_shapes[] = {
    {PART_RAW, 0, 0},                   /* END */
    {PART_RAW, 1, 0},                   /* U8 */
    {PART_NUMBER, 2, 0},                /* U16 */
    {PART_NUMBER, 4, 0},                /* U32 */
    {PART_NUMBER, 8, 0},                /* U64 */
    {PART_RAW, 0, 0},                   /* BYTES */
    {PART_TEXT, 0, 0},                  /* STRING */
    {PART_RAW, IPV4_BYTES, 0},          /* IPV4 */
    {PART_RAW, IPV6_BYTES, 0},          /* IPV6 */
    {PART_IP, IPV6_BYTES, 0},           /* IP */
    {PART_RAW, IPV4_BYTES, PORT_BYTES}, /* SOCKADDR_V4 */
    {PART_RAW, IPV6_BYTES, PORT_BYTES}, /* SOCKADDR_V6 */
    {PART_IP, IPV6_BYTES, PORT_BYTES},  /* SOCKADDR */
};

_Static_assert(sizeof field_shapes / sizeof *field_shapes == SELKIE_FIELD_SOCKADDR + 1, "a shape for each kind");

/* Returns how many bytes a field's part takes in memory. */
static INLINE size_t part_size(const struct selkie_field *field) {
    size_t size = field_shapes[field->kind].size;
    return size ? size : field->size;
}

static INLINE size_t field_size(const struct selkie_field *field) {
    return part_size(field) + field_shapes[field->kind].port;
}

/* Returns true if the kind exists, and if `size` is set exactly for the kinds that need it. */
static bool field_is_valid(const struct selkie_field *field) {
    return field->kind <= SELKIE_FIELD_SOCKADDR && (field_shapes[field->kind].size == 0) == (field->size != 0);
}

size_t selkie_fields_size(const struct selkie_field *fields) {
    size_t size = 0;
    for (; fields->kind != SELKIE_FIELD_END; fields++) {
        if (!field_is_valid(fields) || field_size(fields) > UINT16_MAX - size) {
            return 0;
        }
        size += field_size(fields);
    }
    return size;
}

/* ---- Numbers: big-endian in memory ---- */

static INLINE bool number_put(enum number_format format, struct selkie_writer *writer, const unsigned char *at,
                              size_t width) {
    uint64_t value = 0;
    for (size_t i = 0; i < width; i++) {
        value = value << 8 | at[i];
    }
    return format_put(format, writer, value, (unsigned)width);
}

static INLINE bool number_get(enum number_format format, struct selkie_reader *reader, unsigned char *at,
                              size_t width) {
    uint64_t value = 0;
    if (!format_get(format, reader, &value, (unsigned)width)) {
        return false;
    }
    for (size_t i = width; i-- > 0; value >>= 8) {
        at[i] = (unsigned char)(value & 0xff);
    }
    return true;
}

/* ---- Addresses of either family: a tag, and as many bytes as the family has ---- */

static const unsigned char mapped_prefix[MAPPED_BYTES] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

static INLINE bool is_mapped(const unsigned char *ip) {
    return memcmp(ip, mapped_prefix, MAPPED_BYTES) == 0;
}

static INLINE bool ip_put(enum number_format format, struct selkie_writer *writer, const unsigned char *ip) {
    if (is_mapped(ip)) {
        return format_put(format, writer, TAG_V4, TAG_WIDTH) && writer_put_bytes(writer, ip + MAPPED_BYTES, IPV4_BYTES);
    }
    return format_put(format, writer, TAG_V6, TAG_WIDTH) && writer_put_bytes(writer, ip, IPV6_BYTES);
}

/* Refuses IPv4-mapped IPv6 addresses. In Rust they differ from the IPv4 address, but here both have the same bytes. */
static INLINE bool ip_get(enum number_format format, struct selkie_reader *reader, unsigned char *ip) {
    uint64_t tag = 0;
    if (!format_get(format, reader, &tag, TAG_WIDTH) || tag > TAG_V6) {
        return false;
    }
    if (tag == TAG_V6) {
        return reader_get_bytes(reader, ip, IPV6_BYTES) && !is_mapped(ip);
    }
    memcpy(ip, mapped_prefix, MAPPED_BYTES);
    return reader_get_bytes(reader, ip + MAPPED_BYTES, IPV4_BYTES);
}

/* ---- Text: UTF-8, and zeros up to the size of the field ---- */

static bool is_text(const unsigned char *text, size_t left) {
    while (left > 0) {
        uint32_t character;
        size_t size = utf8_take(text, left, &character);
        if (size == 0 || character == 0) {
            return false;
        }
        text += size;
        left -= size;
    }
    return true;
}

static INLINE bool text_put(enum number_format format, struct selkie_writer *writer, const unsigned char *text,
                            size_t size) {
    while (size > 0 && text[size - 1] == 0) {
        size--;
    }
    return is_text(text, size) && format_put(format, writer, size, LENGTH_WIDTH) &&
           writer_put_bytes(writer, text, size);
}

static INLINE bool text_get(enum number_format format, struct selkie_reader *reader, unsigned char *text, size_t size) {
    uint64_t length = 0;
    if (!format_get(format, reader, &length, LENGTH_WIDTH) || length > size ||
        !reader_get_bytes(reader, text, (size_t)length)) {
        return false;
    }
    memset(text + length, 0, size - (size_t)length);
    return is_text(text, (size_t)length);
}

/* ---- Fields ----
 *
 * Both functions return how many bytes the field takes in memory, or 0 if it could not be written or read. The sizes
 * are constants here: with those of the table above a full packet takes 13 % more instructions. */

static INLINE size_t field_put(enum number_format format, struct selkie_writer *writer, unsigned kind, size_t size,
                               const unsigned char *at) {
    switch (kind) {
    case SELKIE_FIELD_U8:
        return writer_put_bytes(writer, at, 1) ? 1 : 0;
    case SELKIE_FIELD_U16:
        return number_put(format, writer, at, 2) ? 2 : 0;
    case SELKIE_FIELD_U32:
        return number_put(format, writer, at, 4) ? 4 : 0;
    case SELKIE_FIELD_U64:
        return number_put(format, writer, at, 8) ? 8 : 0;
    case SELKIE_FIELD_BYTES:
        return writer_put_bytes(writer, at, size) ? size : 0;
    case SELKIE_FIELD_STRING:
        return text_put(format, writer, at, size) ? size : 0;
    case SELKIE_FIELD_IPV4:
        return writer_put_bytes(writer, at, IPV4_BYTES) ? IPV4_BYTES : 0;
    case SELKIE_FIELD_IPV6:
        return writer_put_bytes(writer, at, IPV6_BYTES) ? IPV6_BYTES : 0;
    case SELKIE_FIELD_IP:
        return ip_put(format, writer, at) ? IPV6_BYTES : 0;
    case SELKIE_FIELD_SOCKADDR_V4:
        return writer_put_bytes(writer, at, IPV4_BYTES) && number_put(format, writer, at + IPV4_BYTES, PORT_BYTES)
                   ? IPV4_BYTES + PORT_BYTES
                   : 0;
    case SELKIE_FIELD_SOCKADDR_V6:
        return writer_put_bytes(writer, at, IPV6_BYTES) && number_put(format, writer, at + IPV6_BYTES, PORT_BYTES)
                   ? IPV6_BYTES + PORT_BYTES
                   : 0;
    default: /* SOCKADDR */
        return ip_put(format, writer, at) && number_put(format, writer, at + IPV6_BYTES, PORT_BYTES)
                   ? IPV6_BYTES + PORT_BYTES
                   : 0;
    }
}

static INLINE size_t field_get(enum number_format format, struct selkie_reader *reader, unsigned kind, size_t size,
                               unsigned char *at) {
    switch (kind) {
    case SELKIE_FIELD_U8:
        return reader_get_bytes(reader, at, 1) ? 1 : 0;
    case SELKIE_FIELD_U16:
        return number_get(format, reader, at, 2) ? 2 : 0;
    case SELKIE_FIELD_U32:
        return number_get(format, reader, at, 4) ? 4 : 0;
    case SELKIE_FIELD_U64:
        return number_get(format, reader, at, 8) ? 8 : 0;
    case SELKIE_FIELD_BYTES:
        return reader_get_bytes(reader, at, size) ? size : 0;
    case SELKIE_FIELD_STRING:
        return text_get(format, reader, at, size) ? size : 0;
    case SELKIE_FIELD_IPV4:
        return reader_get_bytes(reader, at, IPV4_BYTES) ? IPV4_BYTES : 0;
    case SELKIE_FIELD_IPV6:
        return reader_get_bytes(reader, at, IPV6_BYTES) ? IPV6_BYTES : 0;
    case SELKIE_FIELD_IP:
        return ip_get(format, reader, at) ? IPV6_BYTES : 0;
    case SELKIE_FIELD_SOCKADDR_V4:
        return reader_get_bytes(reader, at, IPV4_BYTES) && number_get(format, reader, at + IPV4_BYTES, PORT_BYTES)
                   ? IPV4_BYTES + PORT_BYTES
                   : 0;
    case SELKIE_FIELD_SOCKADDR_V6:
        return reader_get_bytes(reader, at, IPV6_BYTES) && number_get(format, reader, at + IPV6_BYTES, PORT_BYTES)
                   ? IPV6_BYTES + PORT_BYTES
                   : 0;
    default: /* SOCKADDR */
        return ip_get(format, reader, at) && number_get(format, reader, at + IPV6_BYTES, PORT_BYTES)
                   ? IPV6_BYTES + PORT_BYTES
                   : 0;
    }
}

/* ---- Records ----
 *
 * These functions get the place of the first byte and the number of bytes up to the end. They return the place after
 * the record: NULL if there are too few bytes, and &invalid if a value is invalid. Unlike a writer or reader, places
 * stay in registers.
 *
 * Each function is compiled twice. The first copy only knows IPv4 addresses and numbers of two bytes, and calls nothing
 * for them. That saves a twelfth of the instructions of a full packet. It leaves the rest of the record to the second
 * copy, `others`, which knows all kinds of fields, and for which `others` is NULL. */

static const unsigned char invalid = 0;

typedef unsigned char *record_putter(unsigned char *next, size_t left, const struct selkie_field *fields,
                                     const void *record);
typedef const unsigned char *record_getter(const unsigned char *next, size_t left, const struct selkie_field *fields,
                                           void *record);

static INLINE unsigned char *record_put(enum number_format format, unsigned char *next, size_t left,
                                        const struct selkie_field *fields, const void *record, record_putter *others) {
    const unsigned char *at = (const unsigned char *)record;
    struct selkie_writer writer = {next, left, false};
    for (; fields->kind != SELKIE_FIELD_END; fields++) {
        size_t size;
        if (!others) {
            size = field_put(format, &writer, fields->kind, fields->size, at);
        } else if (fields->kind == SELKIE_FIELD_U16) {
            size = field_put(format, &writer, SELKIE_FIELD_U16, 0, at);
        } else if (fields->kind == SELKIE_FIELD_IPV4) {
            size = field_put(format, &writer, SELKIE_FIELD_IPV4, 0, at);
        } else {
            return others(writer.next, writer.left, fields, at);
        }
        if (size == 0) {
            return writer.failed ? NULL : (unsigned char *)(uintptr_t)&invalid;
        }
        at += size;
    }
    return writer.next;
}

static INLINE const unsigned char *record_get(enum number_format format, const unsigned char *next, size_t left,
                                              const struct selkie_field *fields, void *record, record_getter *others) {
    unsigned char *at = (unsigned char *)record;
    struct selkie_reader reader = {next, left, false};
    for (; fields->kind != SELKIE_FIELD_END; fields++) {
        size_t size;
        if (!others) {
            size = field_get(format, &reader, fields->kind, fields->size, at);
        } else if (fields->kind == SELKIE_FIELD_U16) {
            size = field_get(format, &reader, SELKIE_FIELD_U16, 0, at);
        } else if (fields->kind == SELKIE_FIELD_IPV4) {
            size = field_get(format, &reader, SELKIE_FIELD_IPV4, 0, at);
        } else {
            return others(reader.next, reader.left, fields, at);
        }
        if (size == 0) {
            return reader.failed ? NULL : &invalid;
        }
        at += size;
    }
    return reader.next;
}

/* ---- For each format ---- */

/* Pass everything up to `next`, the result of record_put or record_get. After an invalid value the writer or reader
 * stays as it was, and can go on. */
static INLINE bool writer_pass_to(struct selkie_writer *writer, unsigned char *next) {
    if (!next || next == &invalid) {
        writer->failed = !next;
        return false;
    }
    writer->left -= (size_t)(next - writer->next);
    writer->next = next;
    return true;
}

static INLINE bool reader_pass_to(struct selkie_reader *reader, const unsigned char *next) {
    if (!next || next == &invalid) {
        reader->failed = !next;
        return false;
    }
    reader->left -= (size_t)(next - reader->next);
    reader->next = next;
    return true;
}

#define FIELDS_OF(name, format)                                                                                        \
    static OUTLINE unsigned char *others_put_##name(unsigned char *next, size_t left,                                  \
                                                    const struct selkie_field *fields, const void *record) {           \
        return record_put(format, next, left, fields, record, NULL);                                                   \
    }                                                                                                                  \
    static OUTLINE const unsigned char *others_get_##name(const unsigned char *next, size_t left,                      \
                                                          const struct selkie_field *fields, void *record) {           \
        return record_get(format, next, left, fields, record, NULL);                                                   \
    }                                                                                                                  \
    bool fields_put_##name(struct selkie_writer *writer, const struct selkie_field *fields, const void *record) {      \
        unsigned char *next =                                                                                          \
            writer->failed ? NULL : record_put(format, writer->next, writer->left, fields, record, others_put_##name); \
        return writer_pass_to(writer, next);                                                                           \
    }                                                                                                                  \
    bool fields_get_##name(struct selkie_reader *reader, const struct selkie_field *fields, void *record) {            \
        const unsigned char *next =                                                                                    \
            reader->failed ? NULL : record_get(format, reader->next, reader->left, fields, record, others_get_##name); \
        return reader_pass_to(reader, next);                                                                           \
    }

FIELDS_OF(bincode1, NUMBERS_BINCODE1)
FIELDS_OF(bincode1_fixed, NUMBERS_BINCODE1_FIXED)
FIELDS_OF(bincode2, NUMBERS_BINCODE2)
FIELDS_OF(postcard, NUMBERS_POSTCARD)

/* ---- Sizes ---- */

/* Returns the fewest or the most bytes that the part takes in a packet. */
static size_t part_bytes(enum number_format format, const struct selkie_field *field, bool most) {
    size_t size = part_size(field);
    switch (field_shapes[field->kind].part) {
    case PART_NUMBER:
        return format_size(format, most ? format_largest((unsigned)size) : 0, (unsigned)size);
    case PART_TEXT:
        return most ? format_size(format, size, LENGTH_WIDTH) + size : format_size(format, 0, LENGTH_WIDTH);
    case PART_IP:
        return format_size(format, TAG_V6, TAG_WIDTH) + (most ? IPV6_BYTES : IPV4_BYTES);
    default:
        return size;
    }
}

static size_t fields_bytes(enum number_format format, const struct selkie_field *fields, bool most) {
    size_t port = format_size(format, most ? UINT16_MAX : 0, PORT_BYTES);
    size_t bytes = 0;
    for (; fields->kind != SELKIE_FIELD_END; fields++) {
        bytes += part_bytes(format, fields, most) + (field_shapes[fields->kind].port ? port : 0);
    }
    return bytes;
}

size_t fields_least(enum number_format format, const struct selkie_field *fields) {
    return fields_bytes(format, fields, false);
}

size_t fields_most(enum number_format format, const struct selkie_field *fields) {
    return fields_bytes(format, fields, true);
}
