#include "node/messages/congestion.h"

#include "selkie/selkie.h"

#include "node/messages/wire.h"

#define ROUND_TRIP_FIRST SELKIE_MS(333) /* if nothing is known: as in QUIC */
#define GRAIN SELKIE_MS(1)              /* of timers */
#define REPORT_DELAY SELKIE_MS(25)      /* so late a report can be, on a busy machine */
#define ASK_AFTER_MAX SELKIE_S(1)

enum { WINDOW_FIRST = 10, WINDOW_MIN = 4, TIMEOUTS_MANY = 2, DOUBLINGS_MAX = 10 };

static uint64_t most(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

void congestion_init(struct pace *pace, uint64_t round_trip_us) {
    uint64_t first = round_trip_us == 0 || round_trip_us > ROUND_TRIP_FIRST ? ROUND_TRIP_FIRST : round_trip_us;
    *pace = (struct pace){.window = WINDOW_FIRST,
                          .slow_from = PARTS_MAX,
                          .round_trip = (uint32_t)first,
                          .deviation = (uint32_t)(first / 2)};
}

void congestion_sample_rtt(struct pace *pace, uint64_t took_us) {
    if (took_us > congestion_probe_timeout(pace)) {
        return;
    }
    uint32_t took = (uint32_t)took_us;
    if (!pace->is_measured) {
        pace->is_measured = true;
        pace->round_trip = took;
        pace->deviation = took / 2;
        return;
    }
    uint32_t off = took > pace->round_trip ? took - pace->round_trip : pace->round_trip - took;
    pace->deviation = (3 * pace->deviation + off) / 4;
    pace->round_trip = (7 * pace->round_trip + took) / 8;
}

void congestion_on_ack(struct pace *pace, uint32_t parts, bool was_full) {
    pace->timeouts = 0;
    if (!was_full) {
        return;
    }
    if (pace->window < pace->slow_from) {
        pace->window += parts;
    } else {
        pace->arrived += parts;
        if (pace->arrived >= pace->window) {
            pace->arrived -= pace->window;
            pace->window++;
        }
    }
    pace->window = pace->window < PARTS_MAX ? pace->window : PARTS_MAX;
}

void congestion_on_loss(struct pace *pace, uint64_t sent_at, uint64_t now) {
    if (sent_at <= pace->reduced_at) {
        return;
    }
    pace->window = (uint32_t)most(pace->window / 2, WINDOW_MIN);
    pace->slow_from = pace->window;
    pace->arrived = 0;
    pace->reduced_at = now;
}

void congestion_on_timeout(struct pace *pace) {
    if (++pace->timeouts == TIMEOUTS_MANY) {
        pace->slow_from = (uint32_t)most(pace->window / 2, WINDOW_MIN);
        pace->window = WINDOW_MIN;
    }
}

/* Where the network mixes up the order of packets, their times differ, and so does the deviation. */
uint64_t congestion_loss_delay(const struct pace *pace) {
    return pace->round_trip + most(most(UINT64_C(4) * pace->deviation, pace->round_trip / 8), GRAIN);
}

uint64_t congestion_probe_timeout(const struct pace *pace) {
    uint64_t first = pace->round_trip + most(UINT64_C(4) * pace->deviation, GRAIN) + REPORT_DELAY;
    uint64_t later = first << (pace->timeouts < DOUBLINGS_MAX ? pace->timeouts : DOUBLINGS_MAX);
    return later < ASK_AFTER_MAX ? later : most(first, ASK_AFTER_MAX);
}
