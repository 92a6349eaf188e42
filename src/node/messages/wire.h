/* Payloads that carry messages. Section 34 of docs/protocol.md draws them.
 *
 * All messages to one receiver form a stream, a channel. It is cut into numbered parts, each of which is the same bytes
 * whenever it is sent. A part also says what came before it, as a hash, so both sides notice if they do not mean the same
 * channel. Answers to queries have a channel of their own, so that they never wait for a program that is slow to handle
 * its messages. */
#ifndef SELKIE_NODE_MESSAGES_WIRE_H
#define SELKIE_NODE_MESSAGES_WIRE_H

#include "selkie/node.h"

#include "node/transport/payloads.h"

enum channel_kind { CHANNEL_MESSAGES, CHANNEL_ANSWERS, CHANNEL_KINDS };

enum {
    PARTS_MAX = 512, /* of one channel that are on their way */
    PART_HEAD_V4 = 1 + 1 + 12 + 8 + 8 + 4,
    PART_HEAD_V6 = PART_HEAD_V4 + 12
};

/* What stands before the contents of a part. */
struct part_head {
    struct selkie_inet sender;
    uint64_t channel;
    uint64_t number;  /* from 1; 0: this is no part, and only asks what came */
    uint32_t before;  /* hash of the channel up to here */
    bool is_at_start; /* the sender does not know that any part came */
    bool has_epoch;   /* later channels of this sender have a higher wire_epoch. Version 0.2 draws it at random */
    enum channel_kind kind;
};

/* What came of a channel. In a reset (`is_unknown`), `up_to` is the sender's latest epoch and `hash` is wire_hash_begin
 * of the member that answers. Version 0.2 leaves both 0. */
struct part_report {
    uint64_t channel;
    bool is_unknown;                     /* the receiver does not have this channel any more */
    bool is_leaving;                     /* the receiver is leaving, and may not have said farewell yet */
    uint64_t up_to;                      /* all parts up to this one came */
    uint32_t hash;                       /* of the channel up to there */
    uint64_t handled;                    /* messages that the program has handled */
    uint16_t room;                       /* parts after `up_to` that the receiver takes now */
    uint32_t delay_us;                   /* since the last part came */
    unsigned char others[PARTS_MAX / 8]; /* bit i: part up_to + 1 + i came, too */
};

enum { PART_V6 = 1, PART_AT_START = PAYLOAD_AT_START, PART_OF_ANSWERS = 4, PART_HAS_EPOCH = 8 };

/* The number of a channel is its epoch, and then the sender's slot of the receiver. */
static inline uint32_t wire_epoch(uint64_t channel) {
    return (uint32_t)(channel >> 32);
}

/* Returns true if an epoch is the latest one or shortly before it. Epochs wrap around. One that is far away is of another
 * process, which can have the same generation if both its clock and its snapshot went backwards. */
static inline bool wire_epoch_is_used(uint32_t epoch, uint32_t latest) {
    return latest - epoch < UINT32_C(1) << 20;
}

void wire_put_segment(struct selkie_writer *writer, const struct part_head *head);
bool wire_get_segment(struct selkie_reader *reader, struct part_head *head);

void wire_put_ack(struct selkie_writer *writer, const struct part_report *report);
bool wire_get_ack(struct selkie_reader *reader, struct part_report *report);

static inline bool wire_ack_has(const struct part_report *report, unsigned place) {
    return (report->others[place / 8] >> place % 8 & 1) != 0;
}

/* Returns the hash of a channel after more bytes. It begins with the identity of the receiver: wire_hash_begin. */
uint32_t wire_hash(uint32_t before, const void *bytes, size_t size);
uint32_t wire_hash_begin(const struct selkie_inet *receiver);

/* A message in the channel: this head, then the name, a zero and the payload.
 *
 * An answer is a message without a name. Its number has the flags of the answer, and its payload begins with the number of
 * the query. */
enum { FRAME_HEAD = 4 + 1 + 4, FRAME_QUERY = 8 };

struct frame_head {
    uint32_t size; /* of what follows */
    bool is_for_all;
    bool may_be_renamed;  /* an earlier owner may be the receiver itself, under a former identity */
    uint8_t redeliveries; /* earlier owners that may have received it, up to 15 */
    uint32_t number;
};

void wire_put_frame(unsigned char bytes[FRAME_HEAD], const struct frame_head *head);
struct frame_head wire_get_frame(const unsigned char bytes[FRAME_HEAD]);

#endif
