/* The packed codec: identities are copied unchanged, and integers are little-endian with a fixed size. Section 27 of
 * docs/protocol/engine.md shows the layout:
 *
 *     header = prefix, source, incarnation u16, destination, then the probe number u8 and the third party (`peer`) if
 *              the message has them
 *     prefix = version u8, message and flags u8
 *     member = identity, tail, then the accuser if there is one
 *     tail   = incarnation u16, state and flags u8 (`bits`)
 *
 * Decoding and then encoding gives the same bytes (P27.1), and the encoder rejects whatever the decoder would reject
 * (P27.6). */
#include "selkie/codec.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "base/message.h"
#include "base/record.h"
#include "base/small.h"
#include "base/versioned.h"

enum {
    PACKED_VERSION = 1,
    PACKED_PREFIX_BYTES = 2,
    INCARNATION_BYTES = 2,

    /* The bits of the header's second byte. Message 15 and the upper three bits are reserved for later versions. */
    PACKED_MESSAGE = 0x0f,
    PACKED_NACK_WANTED = 0x10,
    PACKED_HEADER_RESERVED = 0xe0,

    /* A member is encoded as its identity followed by a struct record_tail. In addition to enum record_bits, the last
     * byte of the tail has these bits. */
    PACKED_ACCUSED = 0x08, /* an accuser's identity follows */
    PACKED_MEMBER_RESERVED = 0xf0
};

/* P27.4: the message must be known, and only a PingReq can request a nack. */
static bool packed_header_is_valid(uint8_t message, uint8_t flags) {
    if (message >= SELKIE_MESSAGE_COUNT) {
        return false;
    }
    if (flags == 0) {
        return true;
    }
    return flags == SELKIE_NACK_WANTED && message == SELKIE_PING_REQ;
}

/* Returns the size of a header after the version byte and the message byte. */
static size_t packed_header_body_size(const struct selkie_codec *codec, bool has_number, bool has_peer) {
    size_t identities = has_peer ? 3 : 2; /* source, destination, and the third party */
    return identities * codec->identity_size + INCARNATION_BYTES + (has_number ? 1 : 0);
}

/* Writes a header. Returns false if it is invalid or does not fit. A valid header has no flag but the request for a
 * nack. */
static bool packed_encode_header(const struct selkie_codec *codec, struct selkie_writer *writer,
                                 const struct selkie_header *header) {
    if (!packed_header_is_valid(header->message, header->flags)) {
        return false;
    }
    /* The writes below could alias *header, so without a copy the compiler would reload it after each of them. */
    const struct selkie_header copy = *header;
    size_t identity_size = codec->identity_size;
    bool has_number = message_has_number(copy.message);
    bool has_peer = message_has_peer(copy.message);
    unsigned char *at = writer_take(writer, PACKED_PREFIX_BYTES + packed_header_body_size(codec, has_number, has_peer));
    if (!at) {
        return false;
    }
    at[0] = PACKED_VERSION;
    at[1] = (unsigned char)(copy.message | (copy.flags != 0 ? (unsigned)PACKED_NACK_WANTED : 0u));
    small_copy(at + PACKED_PREFIX_BYTES, copy.source, identity_size);
    at += PACKED_PREFIX_BYTES + identity_size;
    at[0] = (unsigned char)copy.source_incarnation;
    at[1] = (unsigned char)(copy.source_incarnation >> 8);
    small_copy(at + INCARNATION_BYTES, copy.destination, identity_size);
    at += INCARNATION_BYTES + identity_size;
    if (has_number) {
        *at++ = copy.probe_number;
    }
    if (has_peer) {
        small_copy(at, copy.peer, identity_size);
    }
    return true;
}

/* Decodes the version byte and the message byte into *header. Returns 0, SELKIE_E_VERSION if the packet comes from
 * another version of the protocol, or SELKIE_E_DECODE if it is truncated or invalid. */
static int packed_decode_prefix(struct selkie_reader *reader, struct selkie_header *header) {
    /* P27.2: check the version before the length, because another version may have a shorter header. */
    if (reader->left > 0 && *reader->next != PACKED_VERSION) {
        return SELKIE_E_VERSION;
    }
    const unsigned char *at = reader_take(reader, PACKED_PREFIX_BYTES);
    if (!at) {
        return SELKIE_E_DECODE;
    }
    uint8_t message = at[1] & PACKED_MESSAGE;
    uint8_t flags = at[1] & PACKED_NACK_WANTED ? (uint8_t)SELKIE_NACK_WANTED : (uint8_t)0;
    /* P27.3: a reserved bit or message means that the sender runs a later version, not that the packet is corrupt. */
    if ((at[1] & PACKED_HEADER_RESERVED) != 0 || message >= SELKIE_MESSAGE_COUNT) {
        return SELKIE_E_VERSION;
    }
    header->message = message;
    header->flags = flags;
    return packed_header_is_valid(message, flags) ? 0 : SELKIE_E_DECODE;
}

/* Decodes a header into *header, and copies its identities to the buffers `source`, `destination` and `peer`. Returns 0
 * or an error. */
static int packed_decode_header(const struct selkie_codec *codec, struct selkie_reader *reader,
                                struct selkie_header *header, void *source, void *destination, void *peer) {
    int error = packed_decode_prefix(reader, header);
    if (error != 0) {
        return error;
    }
    size_t identity_size = codec->identity_size;
    bool has_number = message_has_number(header->message);
    bool has_peer = message_has_peer(header->message);
    const unsigned char *at = reader_take(reader, packed_header_body_size(codec, has_number, has_peer));
    if (!at) {
        return SELKIE_E_DECODE;
    }
    small_copy(source, at, identity_size);
    at += identity_size;
    header->source_incarnation = (uint16_t)(at[0] | at[1] << 8);
    small_copy(destination, at + INCARNATION_BYTES, identity_size);
    at += INCARNATION_BYTES + identity_size;
    if (has_number) {
        header->probe_number = *at++;
    }
    if (has_peer) {
        small_copy(peer, at, identity_size);
    }
    return 0;
}

/* P27.4: returns true if the last byte of a member's tail is valid. It is a state alone, or Down with the flag for a
 * member that left, or Suspect with the flag for an accuser. */
static bool packed_bits_are_valid(unsigned bits) {
    return bits <= SELKIE_DOWN || bits == (SELKIE_DOWN | (unsigned)RECORD_LEFT) ||
           bits == (SELKIE_SUSPECT | (unsigned)PACKED_ACCUSED);
}

/* Writes a member. Returns false if it does not fit, or if its state, flags and accuser do not go together. State and
 * flags are also checked by themselves, because a value that is out of range could look valid once it is in `bits`. */
static bool packed_encode_member(const struct selkie_codec *codec, struct selkie_writer *writer,
                                 const struct selkie_member *member) {
    size_t identity_size = codec->identity_size;
    unsigned bits = record_bits(member) | (member->accuser ? (unsigned)PACKED_ACCUSED : 0u);
    if (member->state > SELKIE_DOWN || member->flags > SELKIE_LEFT || !packed_bits_are_valid(bits)) {
        return false;
    }
    unsigned char *at = writer_take(writer, identity_size + sizeof(struct record_tail));
    if (!at) {
        return false;
    }
    record_write((struct record_tail *)(at + identity_size), member->incarnation, bits);
    small_copy(at, member->identity, identity_size);
    if (!member->accuser) {
        return true;
    }
    return writer_put_bytes(writer, member->accuser, identity_size);
}

/* Decodes a member into *member, which then points to the buffers `identity` and, if it names one, `accuser`. Returns 0
 * or an error. */
static int packed_decode_member(const struct selkie_codec *codec, struct selkie_reader *reader,
                                struct selkie_member *member, void *identity, void *accuser) {
    size_t identity_size = codec->identity_size;
    const unsigned char *at = reader_take(reader, identity_size + sizeof(struct record_tail));
    if (!at) {
        return SELKIE_E_DECODE;
    }
    const struct record_tail *tail = (const struct record_tail *)(at + identity_size);
    if (!packed_bits_are_valid(tail->bits)) {
        /* A reserved bit comes from a later version (P27.3). Any other invalid combination is corrupt (P27.4). */
        return tail->bits & PACKED_MEMBER_RESERVED ? SELKIE_E_VERSION : SELKIE_E_DECODE;
    }
    small_copy(identity, at, identity_size);
    member->identity = identity;
    record_read(tail, member);
    if (tail->bits & PACKED_ACCUSED) {
        member->accuser = accuser;
        return reader_get_bytes(reader, accuser, identity_size) ? SELKIE_OK : SELKIE_E_DECODE;
    }
    return SELKIE_OK;
}

/* Fills the application's *codec with the packed codec for identities of this size. `struct_size` is the size of *codec
 * in the version of the header that the application was compiled with. */
void selkie_codec_packed_(struct selkie_codec *codec, size_t struct_size, size_t identity_size) {
    struct selkie_codec packed;
    memset(&packed, 0, sizeof packed);
    packed.can = SELKIE_CAN_LEFT | SELKIE_CAN_ACCUSER | SELKIE_CAN_NACK | SELKIE_CAN_SYNC;
    packed.encode_header = packed_encode_header;
    packed.encode_member = packed_encode_member;
    packed.decode_header = packed_decode_header;
    packed.decode_member = packed_decode_member;
    /* P27.7: this function cannot return an error. For an invalid identity size it leaves all sizes at 0, so that
     * selkie_new rejects the codec. */
    if (identity_size >= 1 && identity_size <= SELKIE_IDENTITY_MAX) {
        packed.identity_size = (uint16_t)identity_size;
        /* The largest header without a third party: prefix, two identities, incarnation, and the probe number. */
        packed.header_max = (uint16_t)(PACKED_PREFIX_BYTES + 2 * identity_size + INCARNATION_BYTES + 1);
        packed.member_min = (uint16_t)(identity_size + sizeof(struct record_tail));
        packed.member_max = (uint16_t)(2 * identity_size + sizeof(struct record_tail)); /* with an accuser */
    }
    versioned_give(codec, struct_size, &packed, sizeof packed);
}
