/* How fast parts of messages are sent to one receiver: the part of RFC 9002 that a cluster needs. Lost parts shrink the
 * window, arrivals let it grow, and the measured round-trip time tells when a part is lost. Counts are in parts. */
#ifndef SELKIE_NODE_MESSAGES_CONGESTION_H
#define SELKIE_NODE_MESSAGES_CONGESTION_H

#include <stdbool.h>
#include <stdint.h>

struct pace {
    uint32_t window;     /* so many parts may be on their way */
    uint32_t slow_from;  /* from here on the window grows by one for each round trip */
    uint32_t arrived;    /* since it did */
    uint64_t reduced_at; /* when the window last shrank: what was sent before that does not count again */
    uint32_t round_trip; /* us, smoothed */
    uint32_t deviation;  /* us, from that on average */
    bool is_measured;
    unsigned timeouts; /* in a row */
};

/* `round_trip_us`: of probes; 0: not known. */
void congestion_init(struct pace *pace, uint64_t round_trip_us);

/* A report came so long after its part. Where it took longer than the wait for it, one of the two was paused. */
void congestion_sample_rtt(struct pace *pace, uint64_t took_us);

/* Parts arrived. `was_full`: the window held others back. */
void congestion_on_ack(struct pace *pace, uint32_t parts, bool was_full);

/* A part that was sent then is lost. */
void congestion_on_loss(struct pace *pace, uint64_t sent_at, uint64_t now);

/* Nothing came for so long that parts were sent to ask. */
void congestion_on_timeout(struct pace *pace);

/* Returns how long after it was sent a part is lost, if a later one arrived. */
uint64_t congestion_loss_delay(const struct pace *pace);

/* Returns how long to wait for a report before asking. */
uint64_t congestion_probe_timeout(const struct pace *pace);

#endif
