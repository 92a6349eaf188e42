#include "node/messages/congestion.h"

#include "selkie/selkie.h"

#include "node/messages/wire.h"

/* Without a measurement. QUIC assumes 333 ms, and retransmits after a second. But a receiver drops the first segments
 * if it has not heard of their sender yet, and one spurious retransmission on a long path costs less than that stall. */
#define INITIAL_RTT SELKIE_MS(25)
#define GUESSED_RTT_MAX SELKIE_MS(333)
#define GRANULARITY SELKIE_MS(1)    /* of timers */
#define MAX_ACK_DELAY SELKIE_MS(25) /* on a busy machine */
#define PTO_MAX SELKIE_S(1)

enum { WINDOW_INITIAL = 10, WINDOW_MIN = 4, PTO_COUNT_TO_COLLAPSE = 2, DOUBLINGS_MAX = 10 };

static uint64_t max_u64(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

static uint64_t min_u64(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

static void set_rtt(struct congestion *cc, uint64_t rtt_us) {
    cc->smoothed_rtt = (uint32_t)rtt_us;
    cc->rttvar = (uint32_t)(rtt_us / 2);
}

void congestion_init(struct congestion *cc, uint64_t round_trip_us) {
    *cc = (struct congestion){.window = WINDOW_INITIAL, .ssthresh = SEGMENTS_MAX};
    set_rtt(cc, round_trip_us == 0 ? INITIAL_RTT : min_u64(round_trip_us, GUESSED_RTT_MAX));
}

/* A sample above the probe timeout comes from a queue that fills, or from a pause of one of the processes. The estimate
 * follows it slowly, and not at all if it is too long for a queue. */
void congestion_sample_rtt(struct congestion *cc, uint64_t sample_us) {
    uint64_t timeout_us = congestion_probe_timeout(cc);
    if (sample_us > max_u64(timeout_us, PTO_MAX)) {
        return;
    }
    if (!cc->is_measured) {
        cc->is_measured = true;
        cc->min_rtt = (uint32_t)sample_us;
        set_rtt(cc, sample_us);
        return;
    }
    cc->min_rtt = (uint32_t)min_u64(cc->min_rtt, sample_us);
    uint32_t sample = (uint32_t)min_u64(sample_us, timeout_us);
    uint32_t error = sample > cc->smoothed_rtt ? sample - cc->smoothed_rtt : cc->smoothed_rtt - sample;
    cc->rttvar = (3 * cc->rttvar + error) / 4;
    cc->smoothed_rtt = (7 * cc->smoothed_rtt + sample) / 8;
}

void congestion_on_ack(struct congestion *cc, uint32_t segments, bool is_cwnd_limited) {
    cc->pto_count = 0;
    if (!is_cwnd_limited) {
        return;
    }
    if (cc->window < cc->ssthresh) {
        cc->window += segments;
    } else {
        cc->acked += segments;
        if (cc->acked >= cc->window) {
            cc->acked -= cc->window;
            cc->window++;
        }
    }
    cc->window = cc->window < SEGMENTS_MAX ? cc->window : SEGMENTS_MAX;
}

void congestion_on_loss(struct congestion *cc, uint64_t sent_at, uint64_t now) {
    if (sent_at <= cc->recovery_start) {
        return;
    }
    cc->window = (uint32_t)max_u64(cc->window / 2, WINDOW_MIN);
    cc->ssthresh = cc->window;
    cc->acked = 0;
    cc->recovery_start = now;
}

/* Before the first sample, a timeout is no sign of congestion: the guess was too low, or the receiver was not ready. The
 * guess backs off instead of the timer, because the ack of a retransmission resets the timer and gives no sample. */
void congestion_on_timeout(struct congestion *cc, uint64_t now) {
    if (!cc->is_measured) {
        set_rtt(cc, min_u64(max_u64(cc->smoothed_rtt + cc->smoothed_rtt / 2, INITIAL_RTT), GUESSED_RTT_MAX));
        cc->recovery_start = now;
    } else if (++cc->pto_count == PTO_COUNT_TO_COLLAPSE) {
        cc->ssthresh = (uint32_t)max_u64(cc->window / 2, WINDOW_MIN);
        cc->window = WINDOW_MIN;
    }
}

/* Reordering raises the RTT variance, and with it this delay. */
uint64_t congestion_loss_delay(const struct congestion *cc) {
    return cc->smoothed_rtt + max_u64(max_u64(UINT64_C(4) * cc->rttvar, cc->smoothed_rtt / 8), GRANULARITY);
}

uint64_t congestion_probe_timeout(const struct congestion *cc) {
    uint64_t first = cc->smoothed_rtt + max_u64(UINT64_C(4) * cc->rttvar, GRANULARITY) + MAX_ACK_DELAY;
    uint64_t backed_off = first << (cc->pto_count < DOUBLINGS_MAX ? cc->pto_count : DOUBLINGS_MAX);
    return backed_off < PTO_MAX ? backed_off : max_u64(first, PTO_MAX);
}
