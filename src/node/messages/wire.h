/* The wire format of segments, acks and messages. Section 34 of docs/protocol/messages.md has diagrams.
 *
 * All messages to one receiver form a byte stream, a channel. It is cut into numbered segments, and a retransmitted
 * segment has the same bytes. Each segment carries a hash of the stream before it, so both sides notice if their
 * streams differ, as after a restore from a VM snapshot. Authentication cannot show that, because both streams are
 * authentic. Answers to queries and responses have their own channel, so they never wait for a program that handles its
 * messages slowly. The links of the key-value store have a third kind of channel. */
#ifndef SELKIE_NODE_MESSAGES_WIRE_H
#define SELKIE_NODE_MESSAGES_WIRE_H

#include "selkie/bytes.h"
#include "selkie/node.h"

#include "node/transport/payloads.h"

enum channel_kind { CHANNEL_MESSAGES, CHANNEL_ANSWERS, CHANNEL_LINKS, CHANNEL_KINDS };

enum {
    SEGMENTS_MAX = 2048, /* sent and not acknowledged cumulatively, per channel */
    SHARE_MAX = 32,      /* segments. Linux's default socket buffer of 208 KB holds 92, at 2,304 bytes each */
    SEGMENT_HEADER_V4 = 1 + 1 + 12 + 8 + 8 + 4,
    SEGMENT_HEADER_V6 = SEGMENT_HEADER_V4 + 12
};

/* The header of a segment. */
struct segment_header {
    struct selkie_inet sender;
    uint64_t channel;
    uint64_t number;  /* from 1; 0: an empty probe that only elicits an ack */
    uint32_t before;  /* hash of the channel before this segment */
    bool is_at_start; /* the sender has received no ack yet */
    bool is_close;    /* the sender no longer has the channel; the answer to an ack with `is_probe` */

    enum channel_kind kind;
};

/* An ack, or a reset if `is_reset` is set. In a reset, `up_to` is the latest epoch that the receiver has seen from the
 * sender, and `hash` is wire_hash_init of the receiver's identity. */
struct ack {
    uint64_t channel;
    bool is_reset;                        /* the receiver no longer has this channel */
    bool is_leaving;                      /* the receiver is leaving, and may not have announced it yet */
    bool is_probe;                        /* the receiver asks whether the sender still has the channel */
    uint64_t up_to;                       /* cumulative ack: all segments up to this number have arrived */
    uint32_t hash;                        /* of the channel up to `up_to` */
    uint64_t handled;                     /* messages that the program has handled */
    uint16_t window;                      /* receive window: segments that the receiver accepts after `up_to` */
    uint8_t share;                        /* of the receiver's socket buffer, in segments (intake.h); 0: absent */
    uint32_t delay_us;                    /* ack delay: time since the last segment arrived */
    uint64_t rejected;                    /* bit i: the program rejected message number `handled` - i */
    unsigned char sack[SEGMENTS_MAX / 8]; /* selective acks. Bit i: segment up_to + 1 + i has arrived */
};

enum { SEGMENT_V6 = 1, SEGMENT_AT_START = PAYLOAD_AT_START, SEGMENT_OF_ANSWERS = 4, SEGMENT_HAS_EPOCH = 8 };
enum { SEGMENT_OF_LINKS = 16 }; /* link_channel.h */
enum { SEGMENT_CLOSE = 32 };

/* A channel's ID is its epoch, followed by the slot that the receiver has at the sender. Later channels of a sender
 * have higher epochs. */
static inline uint32_t wire_epoch(uint64_t channel) {
    return (uint32_t)(channel >> 32);
}

/* Returns true if `epoch` equals `latest` or is shortly before it, allowing for wrap-around. A more distant epoch is
 * taken to be new, and from another process. That process can have the same generation as its predecessor, if both its
 * clock and its snapshot went backwards. */
static inline bool wire_epoch_is_used(uint32_t epoch, uint32_t latest) {
    return latest - epoch < UINT32_C(1) << 20;
}

void wire_put_segment(struct selkie_writer *writer, const struct segment_header *head);
bool wire_get_segment(struct selkie_reader *reader, struct segment_header *head);

void wire_put_ack(struct selkie_writer *writer, const struct ack *ack);
bool wire_get_ack(struct selkie_reader *reader, struct ack *ack);

static inline bool wire_ack_has(const struct ack *ack, unsigned index) {
    return (ack->sack[index / 8] >> index % 8 & 1) != 0;
}

/* Extends the hash of a channel by more bytes. The hash starts from the receiver's identity: wire_hash_init. */
uint32_t wire_hash(uint32_t before, const void *bytes, size_t size);
uint32_t wire_hash_init(const struct selkie_inet *receiver);

/* A message in a channel is a frame: this header, then the name, a zero and the payload.
 *
 * An answer is a message without a name. Its number holds the answer's flags, and its payload begins with the query's
 * ID. */
enum { FRAME_HEAD = 4 + 1 + 4, FRAME_QUERY = 8 };

/* The first four are values on the wire, and requests/frames.h has the formats of three of them. An answer and a frame
 * of a link are sent as a FRAME_MESSAGE. */
enum frame_kind : uint8_t { FRAME_MESSAGE, FRAME_REQUEST, FRAME_CANCEL, FRAME_RESPONSE, FRAME_ANSWER, FRAME_LINK };

enum { FRAME_REQUEST_FIELDS = 8 + 8 + 4 + 1 }; /* the bytes of a request besides its name, key and payload */

static inline enum channel_kind wire_channel_of(enum frame_kind kind) {
    if (kind == FRAME_LINK) {
        return CHANNEL_LINKS;
    }
    return kind == FRAME_RESPONSE || kind == FRAME_ANSWER ? CHANNEL_ANSWERS : CHANNEL_MESSAGES;
}

/* Returns the size of a frame without name, key and payload. */
static inline uint32_t wire_empty_size_of(enum frame_kind kind) {
    if (kind == FRAME_MESSAGE || kind == FRAME_LINK) {
        return 1;
    }
    return kind == FRAME_REQUEST ? 1 + FRAME_REQUEST_FIELDS : 1 + FRAME_QUERY;
}

struct frame_header {
    uint32_t size; /* bytes after the header */
    enum frame_kind kind;
    bool is_for_all;
    bool may_be_renamed;  /* an earlier owner may be the receiver itself, under a former identity */
    uint8_t redeliveries; /* earlier owners that may have received it, up to 15 */
    uint32_t number;
};

void wire_put_frame(unsigned char bytes[FRAME_HEAD], const struct frame_header *head);
struct frame_header wire_get_frame(const unsigned char bytes[FRAME_HEAD]);

#endif
