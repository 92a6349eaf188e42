/* Congestion control and RTT estimation for one channel: the parts of RFC 9002 (QUIC's NewReno) that a cluster needs.
 *
 * The congestion window counts segments. It doubles per RTT in slow start, then grows by one segment per RTT, and is
 * halved on loss. outbox.c detects losses and retransmits, pacer.c paces, and inbox.c does the flow control. */
#ifndef SELKIE_NODE_MESSAGES_CONGESTION_H
#define SELKIE_NODE_MESSAGES_CONGESTION_H

#include <stdbool.h>
#include <stdint.h>

struct congestion {
    uint32_t window;         /* congestion window: the maximum number of segments in flight */
    uint32_t ssthresh;       /* slow start threshold */
    uint32_t acked;          /* segments acked since the window last grew, in congestion avoidance */
    uint64_t recovery_start; /* when the window was last reduced; losses of earlier segments are ignored */
    uint32_t smoothed_rtt;   /* microseconds */
    uint32_t rttvar;         /* mean deviation of the RTT, in microseconds */
    uint32_t min_rtt;        /* the lowest sample; 0 before the first one */
    bool is_measured;
    unsigned pto_count; /* consecutive probe timeouts */
};

/* `round_trip_us` is the RTT of the engine's probes, or 0 if it is not known. */
void congestion_init(struct congestion *cc, uint64_t round_trip_us);

/* Updates the RTT estimate. */
void congestion_sample_rtt(struct congestion *cc, uint64_t sample_us);

/* New segments were acked. The window grows only if it was what limited the sender. */
void congestion_on_ack(struct congestion *cc, uint32_t segments, bool is_cwnd_limited);

/* A segment that was sent at `sent_at` is lost. */
void congestion_on_loss(struct congestion *cc, uint64_t sent_at, uint64_t now);

/* The probe timeout has expired without an ack. The second timeout in a row collapses the window. */
void congestion_on_timeout(struct congestion *cc, uint64_t now);

/* Returns how long after its transmission a segment counts as lost, once a later segment has been acked. */
uint64_t congestion_loss_delay(const struct congestion *cc);

/* Returns the probe timeout (PTO): how long to wait for an ack before sending a probe. It backs off exponentially. */
uint64_t congestion_probe_timeout(const struct congestion *cc);

#endif
