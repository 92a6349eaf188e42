#include "node/messages/flight.h"

#include "base/panic.h"
#include "node/core/state.h"

/* ---- The table ---- */

void flight_restart(struct flight *flight) {
    *flight = (struct flight){.segments = flight->segments, .capacity = flight->capacity, .loss_time = NEVER};
}

bool flight_reserve(selkie_node *node, struct flight *flight) {
    if (flight->sent - flight->acked < flight->capacity) {
        return true;
    }
    struct flight larger = *flight;
    larger.capacity = flight->capacity == 0 ? FLIGHT_CAPACITY_FIRST : 2 * flight->capacity;
    larger.segments = node_allocate(node, larger.capacity * sizeof *larger.segments);
    if (larger.segments == NULL) {
        return false;
    }
    for (uint64_t number = flight->acked + 1; number <= flight->sent; number++) {
        *flight_at(&larger, number) = *flight_at(flight, number);
    }
    flight_free(node, flight);
    *flight = larger;
    return true;
}

void flight_free(selkie_node *node, struct flight *flight) {
    node_release(node, flight->segments, flight->capacity * sizeof *flight->segments);
    flight->segments = NULL;
    flight->capacity = 0;
}

/* ---- Transmissions ---- */

struct segment *flight_add(struct flight *flight, uint64_t now) {
    SELKIE_ASSERT(flight->sent - flight->acked < flight->capacity && flight->capacity <= SEGMENTS_MAX);
    struct segment *segment = flight_at(flight, ++flight->sent);
    *segment = (struct segment){.state = SEGMENT_IN_FLIGHT, .sent_at = now};
    flight->in_flight++;
    return segment;
}

struct segment *flight_retransmit(struct flight *flight, uint64_t number, uint64_t now) {
    struct segment *segment = flight_at(flight, number);
    SELKIE_ASSERT(number > flight->acked && number <= flight->sent && segment->state != SEGMENT_ACKED);
    if (segment->state == SEGMENT_LOST) {
        flight->lost--;
        flight->in_flight++;
    }
    segment->state = SEGMENT_IN_FLIGHT;
    segment->is_retransmit = true;
    segment->sent_at = now;
    return segment;
}

/* ---- Acks and losses ---- */

/* Returns true if this segment was last sent after the segment `newest_acked`. Segments that are sent in one call have
 * the same time, and leave in the order of their numbers. */
static bool is_after_newest_acked(const struct flight *flight, uint64_t number) {
    uint64_t sent_at = flight_at(flight, number)->sent_at;
    return sent_at != flight->newest_sent_at ? sent_at > flight->newest_sent_at : number > flight->newest_acked;
}

/* Marks a segment as acked, and adds it to *newly, the summary of the current ack.
 *
 * `ackable_until` is about one RTT ago. No ack can have come back yet for a retransmission that was sent after that
 * time, so the ack is for an earlier copy of the segment. Such an ack must not advance `newest_acked`. Loss detection
 * expects an ack for everything that was sent before `newest_acked`, so the segments between the two copies would count
 * as lost. */
static void mark_acked(struct flight *flight, uint64_t number, uint64_t ackable_until, struct newly_acked *newly) {
    struct segment *segment = flight_at(flight, number);
    if (segment->state == SEGMENT_ACKED) {
        return;
    }
    if (segment->state == SEGMENT_IN_FLIGHT) {
        flight->in_flight--;
    } else {
        flight->lost--;
    }
    segment->state = SEGMENT_ACKED;
    newly->count++;
    newly->bytes += segment->size;
    if (is_after_newest_acked(flight, number) && (!segment->is_retransmit || segment->sent_at <= ackable_until)) {
        flight->newest_acked = number;
        flight->newest_sent_at = segment->sent_at;
    }
    if (segment->sent_at > newly->sent_at) {
        newly->sent_at = segment->sent_at;
        newly->is_retransmit = segment->is_retransmit;
    } else if (segment->sent_at == newly->sent_at && segment->is_retransmit) {
        newly->is_retransmit = true;
    }
}

/* Marks the segments up to the cumulative ack, and then those in the bitmap of selective acks (`sack`).
 *
 * An ack needs about one RTT, so this ack can only answer transmissions up to the time `ackable_until`. A segment that
 * was retransmitted later is still marked as acked. But the ack is then for an earlier copy, so loss detection does not
 * use the time of that retransmission (P34.23). */
struct newly_acked flight_apply_ack(struct flight *flight, const struct ack *ack, const struct congestion *cc,
                                    uint64_t now) {
    uint64_t ackable_until = now - min_u64(now, congestion_min_time_to_ack(cc, flight->in_flight));
    struct newly_acked newly = {0};
    while (flight->acked < ack->up_to) {
        mark_acked(flight, ++flight->acked, ackable_until, &newly);
    }
    for (unsigned i = 0; i < SEGMENTS_MAX && flight->acked + 1 + i <= flight->sent; i++) {
        if (ack->sack[i / 8] == 0) {
            i += 7; /* skips the empty byte: most acks have no bits at all */
        } else if (wire_ack_has(ack, i)) {
            mark_acked(flight, flight->acked + 1 + i, ackable_until, &newly);
        }
    }
    return newly;
}

/* A segment is lost if a segment that was sent after it has been acked, and it has itself been in flight for the loss
 * delay (RFC 9002, section 6.1.2). That delay is a little more than one RTT, to allow for reordering. */
struct newly_lost flight_detect_losses(struct flight *flight, const struct congestion *cc, uint64_t now) {
    struct newly_lost newly = {0};
    uint64_t loss_delay_us = congestion_loss_delay(cc);
    flight->loss_time = NEVER;
    for (uint64_t number = flight->acked + 1; number <= flight->sent; number++) {
        struct segment *segment = flight_at(flight, number);
        bool was_sent_after_acked = is_after_newest_acked(flight, number);
        if (was_sent_after_acked && !segment->is_retransmit) {
            break; /* all higher numbers were sent later still */
        }
        if (was_sent_after_acked || segment->state != SEGMENT_IN_FLIGHT) {
            continue;
        }
        if (segment->sent_at + loss_delay_us <= now) { /* P34.23 */
            segment->state = SEGMENT_LOST;
            flight->in_flight--;
            flight->lost++;
            newly.count++;
            newly.sent_at = max_u64(newly.sent_at, segment->sent_at);
        } else {
            flight->loss_time = min_u64(flight->loss_time, segment->sent_at + loss_delay_us);
        }
    }
    return newly;
}
