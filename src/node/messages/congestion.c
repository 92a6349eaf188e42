#include "node/messages/congestion.h"

#include "selkie/selkie.h"

#include "node/messages/wire.h"

#define INITIAL_RTT SELKIE_MS(333)  /* without a measurement, as in QUIC */
#define GRANULARITY SELKIE_MS(1)    /* of timers */
#define MAX_ACK_DELAY SELKIE_MS(25) /* on a busy machine */
#define PTO_MAX SELKIE_S(1)

enum { WINDOW_INITIAL = 10, WINDOW_MIN = 4, PTO_COUNT_TO_COLLAPSE = 2, DOUBLINGS_MAX = 10 };

static uint64_t max_u64(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

void congestion_init(struct congestion *cc, uint64_t round_trip_us) {
    uint64_t first = round_trip_us == 0 || round_trip_us > INITIAL_RTT ? INITIAL_RTT : round_trip_us;
    *cc = (struct congestion){.window = WINDOW_INITIAL,
                              .ssthresh = SEGMENTS_MAX,
                              .smoothed_rtt = (uint32_t)first,
                              .rttvar = (uint32_t)(first / 2)};
}

void congestion_sample_rtt(struct congestion *cc, uint64_t sample_us) {
    if (sample_us > congestion_probe_timeout(cc)) {
        return;
    }
    uint32_t sample = (uint32_t)sample_us;
    if (!cc->is_measured) {
        cc->is_measured = true;
        cc->smoothed_rtt = sample;
        cc->rttvar = sample / 2;
        return;
    }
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

void congestion_on_timeout(struct congestion *cc) {
    if (++cc->pto_count == PTO_COUNT_TO_COLLAPSE) {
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
