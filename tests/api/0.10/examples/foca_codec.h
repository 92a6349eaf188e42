/* foca's packets with any identity that serde encodes. Copy this file unchanged, and include it in the one file that
 * defines `struct id`, put_id and get_id. foca_identity.c shows how. */
#ifndef FOCA_CODEC_H
#define FOCA_CODEC_H

#include "selkie/codec.h"

#include <string.h>

/* As selkie_codec_bincode1 and its siblings. */
enum foca_format { FOCA_BINCODE1, FOCA_BINCODE1_FIXED, FOCA_BINCODE2, FOCA_POSTCARD };

/* It must not move, and must outlive the engine. */
struct foca_codec {
    struct selkie_codec codec; /* for struct selkie_options */
    struct selkie_codec serde; /* for selkie_put_fields and selkie_get_fields, also in your broadcasts */
    enum foca_format format;
    size_t id_encoded_max;
};

struct output {
    const struct foca_codec *foca;
    struct selkie_writer *writer;
};

struct input {
    const struct foca_codec *foca;
    struct selkie_reader *reader;
};

struct id;
static bool put_id(struct output out, const struct id *id);
static bool get_id(struct input in, struct id *id);

/* ---- Values. Each function returns false if the buffer ends, or if the value is invalid ---- */

/* `kind` and `size` are those of struct selkie_field. */
static inline bool put_field(struct output out, uint16_t kind, const void *value, uint16_t size) {
    const struct selkie_field fields[] = {{kind, size}, {SELKIE_FIELD_END, 0}};
    return selkie_put_fields(&out.foca->serde, out.writer, fields, value);
}

static inline bool get_field(struct input in, uint16_t kind, void *value, uint16_t size) {
    const struct selkie_field fields[] = {{kind, size}, {SELKIE_FIELD_END, 0}};
    return selkie_get_fields(&in.foca->serde, in.reader, fields, value) == SELKIE_OK;
}

/* No field kind has 128 bits. postcard writes seven bits per byte, the lowest first, and sets the top bit of all bytes
 * but the last. bincode writes a u64 if that is enough, and otherwise a marker and 16 bytes, little-endian. */
enum { POSTCARD_MORE = 0x80, POSTCARD_U128_MAX = 19, BINCODE_U128 = 254 };

static inline bool put_u128(struct output out, const uint8_t value[16]) {
    static const uint8_t zeros[8] = {0};
    if (out.foca->format != FOCA_BINCODE1_FIXED && memcmp(value, zeros, sizeof zeros) == 0) {
        return put_field(out, SELKIE_FIELD_U64, value + 8, 0);
    }
    uint8_t bytes[POSTCARD_U128_MAX] = {0};
    size_t size = 0;
    if (out.foca->format == FOCA_POSTCARD) {
        for (size_t bit = 0; bit < 128; bit++) {
            if (value[15 - bit / 8] >> bit % 8 & 1) {
                bytes[bit / 7] |= (uint8_t)(1 << bit % 7);
                size = bit / 7 + 1;
            }
        }
        for (size_t i = 0; i + 1 < size; i++) {
            bytes[i] |= POSTCARD_MORE;
        }
    } else {
        if (out.foca->format != FOCA_BINCODE1_FIXED) {
            bytes[size++] = BINCODE_U128;
        }
        for (size_t i = 0; i < 16; i++) {
            bytes[size++] = value[15 - i];
        }
    }
    return selkie_put(out.writer, bytes, size);
}

static inline bool get_u128(struct input in, uint8_t value[16]) {
    uint8_t byte = POSTCARD_MORE;
    memset(value, 0, 16);
    if (in.foca->format == FOCA_POSTCARD) {
        for (size_t bit = 0; bit < 128; bit++) {
            if (bit % 7 == 0 && byte < POSTCARD_MORE) {
                return true;
            }
            if (bit % 7 == 0 && !selkie_get_u8(in.reader, &byte)) {
                return false;
            }
            value[15 - bit / 8] |= (uint8_t)((byte >> bit % 7 & 1) << bit % 8);
        }
        return byte <= 3; /* only two bits remain for the last byte */
    }
    if (in.foca->format != FOCA_BINCODE1_FIXED) {
        struct selkie_reader ahead = *in.reader;
        if (!selkie_get_u8(&ahead, &byte) || byte != BINCODE_U128) {
            return get_field(in, SELKIE_FIELD_U64, value + 8, 0);
        }
        *in.reader = ahead;
    }
    for (size_t i = 0; i < 16; i++) {
        if (!selkie_get_u8(in.reader, &value[15 - i])) {
            return false;
        }
    }
    return true;
}

static inline uint16_t unsigned_kind(size_t size) {
    static const uint16_t kinds[] = {
        [1] = SELKIE_FIELD_U8, [2] = SELKIE_FIELD_U16, [4] = SELKIE_FIELD_U32, [8] = SELKIE_FIELD_U64};
    return size <= 8 ? kinds[size] : (uint16_t)SELKIE_FIELD_END; /* which put_field and get_field refuse */
}

/* `value` has 1, 2, 4, 8 or 16 bytes, big-endian. */
static inline bool put_unsigned(struct output out, const uint8_t *value, size_t size) {
    return size == 16 ? put_u128(out, value) : put_field(out, unsigned_kind(size), value, 0);
}

static inline bool get_unsigned(struct input in, uint8_t *value, size_t size) {
    return size == 16 ? get_u128(in, value) : get_field(in, unsigned_kind(size), value, 0);
}

/* An integer of variable length has the zigzag encoding: 2n, or -2n - 1 if n is negative. */
static inline bool is_zigzag(const struct foca_codec *foca, size_t size) {
    return size > 1 && size <= 16 && foca->format != FOCA_BINCODE1_FIXED;
}

static inline bool put_signed(struct output out, const uint8_t *value, size_t size) {
    if (!is_zigzag(out.foca, size)) {
        return put_unsigned(out, value, size);
    }
    uint8_t zigzag[16], sign = value[0] >> 7 ? 0xff : 0;
    for (size_t i = 0; i < size; i++) {
        const int carry = i + 1 < size ? value[i + 1] >> 7 : 0;
        zigzag[i] = (uint8_t)((value[i] << 1 | carry) ^ sign);
    }
    return put_unsigned(out, zigzag, size);
}

static inline bool get_signed(struct input in, uint8_t *value, size_t size) {
    if (!is_zigzag(in.foca, size)) {
        return get_unsigned(in, value, size);
    }
    uint8_t zigzag[16];
    if (!get_unsigned(in, zigzag, size)) {
        return false;
    }
    const uint8_t sign = zigzag[size - 1] & 1 ? 0xff : 0;
    for (size_t i = 0; i < size; i++) {
        const int carry = i > 0 ? zigzag[i - 1] << 7 : 0;
        value[i] = (uint8_t)((zigzag[i] >> 1 | carry) ^ sign);
    }
    return true;
}

/* A number up to `max`, which takes one byte in C, and `size` bytes in Rust. */
static inline bool put_small(struct output out, uint8_t value, uint8_t max, size_t size) {
    uint8_t bytes[8] = {0};
    bytes[size - 1] = value;
    return value <= max && put_unsigned(out, bytes, size);
}

static inline bool get_small(struct input in, uint8_t *value, uint8_t max, size_t size) {
    uint8_t bytes[8], largest[8] = {0};
    largest[size - 1] = max;
    if (!get_unsigned(in, bytes, size) || memcmp(bytes, largest, size) > 0) {
        return false;
    }
    *value = bytes[size - 1];
    return true;
}

static inline bool put_bool(struct output out, uint8_t value) {
    return put_small(out, value, 1, sizeof(uint8_t));
}

static inline bool get_bool(struct input in, uint8_t *value) {
    return get_small(in, value, 1, sizeof(uint8_t));
}

/* serde numbers the variants of an enum from 0 to `last`, whatever their discriminants are. */
static inline bool put_variant(struct output out, uint8_t variant, uint8_t last) {
    return put_small(out, variant, last, sizeof(uint32_t));
}

static inline bool get_variant(struct input in, uint8_t *variant, uint8_t last) {
    return get_small(in, variant, last, sizeof(uint32_t));
}

static inline bool put_length(struct output out, uint8_t length, uint8_t capacity) {
    return put_small(out, length, capacity, sizeof(uint64_t));
}

static inline bool get_length(struct input in, uint8_t *length, uint8_t capacity) {
    return get_small(in, length, capacity, sizeof(uint64_t));
}

static inline bool put_uuid(struct output out, const uint8_t uuid[16]) {
    return put_length(out, 16, 16) && selkie_put(out.writer, uuid, 16);
}

static inline bool get_uuid(struct input in, uint8_t uuid[16]) {
    uint8_t length;
    return get_length(in, &length, 16) && length == 16 && selkie_get(in.reader, uuid, 16);
}

/* ---- Headers and members ---- */

/* The engine relies on the sizes that a codec declares, so a longer identity is an error. */
static inline bool put_identity(struct output out, const void *identity) {
    const size_t left = out.writer->left;
    return put_id(out, identity) && left - out.writer->left <= out.foca->id_encoded_max;
}

static inline bool get_identity(struct input in, void *identity) {
    const size_t left = in.reader->left;
    memset(identity, 0, in.foca->codec.identity_size); /* get_id skips absent values */
    return get_id(in, identity) && left - in.reader->left <= in.foca->id_encoded_max;
}

static inline bool put_incarnation(struct output out, uint16_t incarnation) {
    const uint8_t bytes[] = {(uint8_t)(incarnation >> 8), (uint8_t)incarnation};
    return put_unsigned(out, bytes, sizeof bytes);
}

static inline bool get_incarnation(struct input in, uint16_t *incarnation) {
    uint8_t bytes[2];
    if (!get_unsigned(in, bytes, sizeof bytes)) {
        return false;
    }
    *incarnation = (uint16_t)(bytes[0] << 8 | bytes[1]);
    return true;
}

static inline bool foca_encode_header(const struct selkie_codec *codec, struct selkie_writer *writer,
                                      const struct selkie_header *header) {
    const struct output out = {codec->ctx, writer};
    return put_identity(out, header->source) && put_incarnation(out, header->source_incarnation) &&
           put_identity(out, header->destination) && put_variant(out, header->message, SELKIE_TURN_UNDEAD) &&
           (!selkie_message_has_peer(header->message) || put_identity(out, header->peer)) &&
           (!selkie_message_has_number(header->message) || selkie_put_u8(writer, header->probe_number));
}

static inline int foca_decode_header(const struct selkie_codec *codec, struct selkie_reader *reader,
                                     struct selkie_header *header, void *source, void *destination, void *peer) {
    const struct input in = {codec->ctx, reader};
    const bool is_valid = get_identity(in, source) && get_incarnation(in, &header->source_incarnation) &&
                          get_identity(in, destination) && get_variant(in, &header->message, SELKIE_TURN_UNDEAD) &&
                          (!selkie_message_has_peer(header->message) || get_identity(in, peer)) &&
                          (!selkie_message_has_number(header->message) || selkie_get_u8(reader, &header->probe_number));
    return is_valid ? SELKIE_OK : SELKIE_E_DECODE;
}

static inline bool foca_encode_member(const struct selkie_codec *codec, struct selkie_writer *writer,
                                      const struct selkie_member *member) {
    const struct output out = {codec->ctx, writer};
    return put_identity(out, member->identity) && put_incarnation(out, member->incarnation) &&
           put_variant(out, member->state, SELKIE_DOWN);
}

static inline int foca_decode_member(const struct selkie_codec *codec, struct selkie_reader *reader,
                                     struct selkie_member *member, void *identity, void *accuser) {
    const struct input in = {codec->ctx, reader};
    const bool is_valid = get_identity(in, identity) && get_incarnation(in, &member->incarnation) &&
                          get_variant(in, &member->state, SELKIE_DOWN);
    (void)accuser;
    return is_valid ? SELKIE_OK : SELKIE_E_DECODE;
}

/* `id_size` is the size of struct id. Errors: INVALID_CONFIG for an unknown format. */
static inline int foca_codec_init(struct foca_codec *foca, enum foca_format format, uint16_t id_size,
                                  uint16_t id_encoded_max) {
    enum { INCARNATION_AND_VARIANT_MIN = 2, INCARNATION_AND_VARIANT_MAX = 6, PROBE_NUMBER = 1 };
    static const struct selkie_field any_fields[] = {{SELKIE_FIELD_U8, 0}, {SELKIE_FIELD_END, 0}};
    foca->format = format;
    foca->id_encoded_max = id_encoded_max;
    foca->codec = (struct selkie_codec){
        .struct_size = sizeof foca->codec,
        .ctx = foca,
        .identity_size = id_size,
        .header_max = (uint16_t)(2 * id_encoded_max + INCARNATION_AND_VARIANT_MAX + PROBE_NUMBER),
        .member_min = 1 + INCARNATION_AND_VARIANT_MIN,
        .member_max = (uint16_t)(id_encoded_max + INCARNATION_AND_VARIANT_MAX),
        .encode_header = foca_encode_header,
        .encode_member = foca_encode_member,
        .decode_header = foca_decode_header,
        .decode_member = foca_decode_member,
    };
    switch (format) {
    case FOCA_BINCODE1:
        return selkie_codec_bincode1(&foca->serde, any_fields);
    case FOCA_BINCODE1_FIXED:
        return selkie_codec_bincode1_fixed(&foca->serde, any_fields);
    case FOCA_BINCODE2:
        return selkie_codec_bincode2(&foca->serde, any_fields);
    case FOCA_POSTCARD:
        return selkie_codec_postcard(&foca->serde, any_fields);
    }
    return SELKIE_E_INVALID_CONFIG;
}

#endif
