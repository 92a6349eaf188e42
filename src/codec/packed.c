/* The packed codec: identities unchanged, little-endian integers of fixed size. docs/protocol/engine.md draws it byte
 * by byte.
 *
 * Every header and member that it decodes, it encodes to the same bytes. It refuses to encode what it would not
 * decode. */
#include "selkie/codec.h"

#include "base/cursor.h"
#include "base/memory.h"
#include "base/message.h"
#include "base/record.h"
#include "base/small.h"
#include "base/versioned.h"

enum {
    PACKED_VERSION = 1,
    INCARNATION = 2, /* bytes */

    /* The header's second byte. Message 15 and the other flags are reserved for later versions of the protocol. */
    PACKED_MESSAGE = 0x0f,
    PACKED_NACK_WANTED = 0x10,
    PACKED_HEADER_RESERVED = 0xe0,

    /* A member is its identity and a struct record_tail, which has these additional bits. */
    PACKED_ACCUSED = 0x08, /* an accuser's identity follows */
    PACKED_MEMBER_RESERVED = 0xf0
};

/* Only a PingReq can ask for a nack. */
static bool packed_header_is_sane(uint8_t message, uint8_t flags) {
    return message < SELKIE_MESSAGE_COUNT &&
           (flags == 0 || (flags == SELKIE_NACK_WANTED && message == SELKIE_PING_REQ));
}

/* Returns the size of a header without its first two bytes. */
static size_t packed_header_rest(const struct selkie_codec *codec, bool number, bool peer) {
    size_t identities = peer ? 3 : 2;
    return identities * codec->identity_size + INCARNATION + (number ? 1 : 0);
}

static bool packed_encode_header(const struct selkie_codec *codec, struct selkie_writer *writer,
                                 const struct selkie_header *header) {
    if (!packed_header_is_sane(header->message, header->flags)) {
        return false;
    }
    const struct selkie_header said =
        *header; /* a copy, so that the compiler knows that the writes below do not change it */
    size_t size = codec->identity_size;
    bool number = message_has_number(said.message), peer = message_has_peer(said.message);
    unsigned char *at = writer_take(writer, 2 + packed_header_rest(codec, number, peer));
    if (!at) {
        return false;
    }
    at[0] = PACKED_VERSION;
    at[1] = (unsigned char)(said.message | (said.flags != 0 ? (unsigned)PACKED_NACK_WANTED : 0u));
    small_copy(at + 2, said.source, size);
    at += 2 + size;
    at[0] = (unsigned char)said.source_incarnation;
    at[1] = (unsigned char)(said.source_incarnation >> 8);
    small_copy(at + INCARNATION, said.destination, size);
    at += INCARNATION + size;
    if (number) {
        *at++ = said.probe_number;
    }
    if (peer) {
        small_copy(at, said.peer, size);
    }
    return true;
}

static int packed_decode_start(struct selkie_reader *reader, struct selkie_header *header) {
    if (reader->left > 0 && *reader->next != PACKED_VERSION) {
        return SELKIE_E_VERSION;
    }
    const unsigned char *at = reader_take(reader, 2);
    if (!at) {
        return SELKIE_E_DECODE;
    }
    uint8_t message = at[1] & PACKED_MESSAGE;
    uint8_t flags = at[1] & PACKED_NACK_WANTED ? (uint8_t)SELKIE_NACK_WANTED : (uint8_t)0;
    if ((at[1] & PACKED_HEADER_RESERVED) != 0 || message >= SELKIE_MESSAGE_COUNT) {
        return SELKIE_E_VERSION;
    }
    header->message = message;
    header->flags = flags;
    return packed_header_is_sane(message, flags) ? 0 : SELKIE_E_DECODE;
}

static int packed_decode_header(const struct selkie_codec *codec, struct selkie_reader *reader,
                                struct selkie_header *header, void *source, void *destination, void *peer) {
    int error = packed_decode_start(reader, header);
    if (error != 0) {
        return error;
    }
    size_t size = codec->identity_size;
    bool has_number = message_has_number(header->message), has_peer = message_has_peer(header->message);
    const unsigned char *at = reader_take(reader, packed_header_rest(codec, has_number, has_peer));
    if (!at) {
        return SELKIE_E_DECODE;
    }
    small_copy(source, at, size);
    at += size;
    header->source_incarnation = (uint16_t)(at[0] | at[1] << 8);
    small_copy(destination, at + INCARNATION, size);
    at += INCARNATION + size;
    if (has_number) {
        header->probe_number = *at++;
    }
    if (has_peer) {
        small_copy(peer, at, size);
    }
    return 0;
}

/* Returns true if a member's last byte can have these bits. Only a down member can have left, and only a suspect has an
 * accuser. */
static bool packed_bits_are_sane(unsigned bits) {
    return bits <= SELKIE_DOWN || bits == (SELKIE_DOWN | (unsigned)RECORD_LEFT) ||
           bits == (SELKIE_SUSPECT | (unsigned)PACKED_ACCUSED);
}

static bool packed_encode_member(const struct selkie_codec *codec, struct selkie_writer *writer,
                                 const struct selkie_member *member) {
    size_t size = codec->identity_size;
    unsigned bits = record_bits(member) | (member->accuser ? (unsigned)PACKED_ACCUSED : 0u);
    if (member->state > SELKIE_DOWN || member->flags > SELKIE_LEFT || !packed_bits_are_sane(bits)) {
        return false;
    }
    unsigned char *at = writer_take(writer, size + sizeof(struct record_tail));
    if (!at) {
        return false;
    }
    record_write((struct record_tail *)(at + size), member->incarnation, bits);
    small_copy(at, member->identity, size);
    return !member->accuser || writer_put_bytes(writer, member->accuser, size);
}

static int packed_decode_member(const struct selkie_codec *codec, struct selkie_reader *reader,
                                struct selkie_member *member, void *identity, void *accuser) {
    size_t size = codec->identity_size;
    const unsigned char *at = reader_take(reader, size + sizeof(struct record_tail));
    if (!at) {
        return SELKIE_E_DECODE;
    }
    const struct record_tail *tail = (const struct record_tail *)(at + size);
    if (!packed_bits_are_sane(tail->bits)) {
        return tail->bits & PACKED_MEMBER_RESERVED ? SELKIE_E_VERSION : SELKIE_E_DECODE;
    }
    small_copy(identity, at, size);
    member->identity = identity;
    record_read(tail, member);
    if (tail->bits & PACKED_ACCUSED) {
        member->accuser = accuser;
        return reader_get_bytes(reader, accuser, size) ? SELKIE_OK : SELKIE_E_DECODE;
    }
    return SELKIE_OK;
}

void selkie_codec_packed_(struct selkie_codec *codec, size_t struct_size, size_t identity_size) {
    struct selkie_codec packed;
    memset(&packed, 0, sizeof packed);
    packed.can = SELKIE_CAN_LEFT | SELKIE_CAN_ACCUSER | SELKIE_CAN_NACK | SELKIE_CAN_SYNC;
    packed.encode_header = packed_encode_header;
    packed.encode_member = packed_encode_member;
    packed.decode_header = packed_decode_header;
    packed.decode_member = packed_decode_member;
    if (identity_size >= 1 &&
        identity_size <= SELKIE_IDENTITY_MAX) { /* otherwise the sizes stay 0, and selkie_new refuses the codec */
        packed.identity_size = (uint16_t)identity_size;
        packed.header_max = (uint16_t)(2 * identity_size + 5);
        packed.member_min = (uint16_t)(identity_size + sizeof(struct record_tail));
        packed.member_max = (uint16_t)(2 * identity_size + sizeof(struct record_tail));
    }
    versioned_give(codec, struct_size, &packed, sizeof packed);
}
