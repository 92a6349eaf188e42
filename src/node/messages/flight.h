/* The segments of a channel that were sent and are not acknowledged cumulatively: which of them are in flight, lost or
 * acknowledged selectively. Detects losses by time, as RACK does (RFC 8985).
 *
 * The *table* is the ring buffer of these segments. `acked` is the number up to which all segments are acknowledged,
 * and `sent` that of the last segment sent. `newest_acked` is the acknowledged segment that was sent last. */
#ifndef SELKIE_NODE_MESSAGES_FLIGHT_H
#define SELKIE_NODE_MESSAGES_FLIGHT_H

#include "node/messages/congestion.h"
#include "node/messages/wire.h"

enum { FLIGHT_CAPACITY_FIRST = 16 };

enum segment_state { SEGMENT_IN_FLIGHT, SEGMENT_LOST, SEGMENT_ACKED };

struct segment {
    struct delivery *delivery; /* the segment starts in this message, at offset `from` */
    uint32_t from;
    uint16_t size;
    uint8_t state;
    bool is_retransmit;
    uint32_t before; /* hash of the channel before this segment */
    uint64_t sent_at;
};

struct flight {
    struct segment *segments; /* ring buffer of the segments after `acked`; the capacity is a power of two */
    uint32_t capacity;
    uint32_t in_flight, lost; /* numbers of segments in these states */
    uint64_t acked, sent;     /* segment numbers: the cumulative ack, and the last segment sent */
    uint64_t newest_acked;    /* the acked segment that was sent last */
    uint64_t newest_sent_at;  /* when that segment was sent */
    uint64_t loss_time;       /* when the next segment counts as lost; NEVER: none is overdue */
};

/* The segments that an ack is the first to acknowledge. */
struct newly_acked {
    uint32_t count;
    uint32_t bytes;     /* of their contents */
    uint64_t sent_at;   /* when the newest of them was sent */
    bool is_retransmit; /* then the ack is ambiguous, and gives no RTT sample */
};

struct newly_lost {
    uint32_t count;
    uint64_t sent_at; /* when the newest of them was sent */
};

static inline struct segment *flight_at(const struct flight *flight, uint64_t number) {
    return &flight->segments[number & (flight->capacity - 1)];
}

/* Forgets all segments, for a new channel. Keeps the table. */
void flight_restart(struct flight *flight);

/* Makes sure that the table has a free entry. Returns false if out of memory. */
bool flight_reserve(selkie_node *node, struct flight *flight);

/* Frees the table. */
void flight_free(selkie_node *node, struct flight *flight);

/* Adds segment number `sent` + 1, which is being sent. Needs flight_reserve. */
struct segment *flight_add(struct flight *flight, uint64_t now);

/* A segment that is lost or in flight is being sent again. */
struct segment *flight_retransmit(struct flight *flight, uint64_t number, uint64_t now);

/* Applies an ack whose `up_to` is between `acked` and `sent`. */
struct newly_acked flight_apply_ack(struct flight *flight, const struct ack *ack, const struct congestion *cc,
                                    uint64_t now);

/* Marks the segments that are overdue as lost, and sets `loss_time`. */
struct newly_lost flight_detect_losses(struct flight *flight, const struct congestion *cc, uint64_t now);

#endif
