#include "node/messages/pacer.h"

#include "node/core/state.h"

/* ---- The throttle ---- */

/* Congestion control for a bottleneck that many channels share, such as this member's uplink in a flood to all members.
 *
 * The windows of the channels cannot handle that: a hundred minimal windows overflow a small queue, which then drops
 * the engine's packets too. So the throttle limits the rate of all channels together, to a little less than what was
 * delivered. Loss that the channels did not cause must not slow them down, so each reduction is a trial:
 *
 *            many channels lose segments                the loss is low    
 *     OFF --------------------------------> TRIAL --------------------------> ON: the rate rises with each period
 *      ^                                     | ^                              |  |
 *      +------- the loss is still high ------+ +------- loss returns ---------+  |
 *      +------------------- the rate has more than doubled, or the traffic ends -+ */

#define PERIOD_MIN SELKIE_MS(100) /* longer than it takes to detect a loss on a LAN */
#define PERIOD_MAX SELKIE_S(2)    /* traffic that does not fill a period in this time is no flood */
#define RETRY_AFTER SELKIE_S(2)   /* a trial that has failed */
#define BURST_US SELKIE_MS(2)     /* timers count milliseconds, and fire late */

enum {
    SEGMENT_OVERHEAD = 120,  /* about: the headers from Ethernet to the segment's, and the encryption */
    PERIOD_ACKS = 48,        /* fewer would give no usable rate */
    LOSS_MIN = 50,           /* per mille: less is left to the channels */
    LOSING_CHANNELS_MIN = 8, /* the windows of fewer channels handle a bottleneck */
    INCREASES_MAX = 32       /* of 1/32 each */
};

static void begin_period(struct throttle *throttle, uint64_t now) {
    throttle->period = (struct throttle_period){.began = now};
}

static unsigned count_losing_channels(const struct throttle_period *period) {
    unsigned count = 0;
    for (uint64_t bits = period->losing_channels; bits != 0; bits &= bits - 1) {
        count++;
    }
    return count;
}

/* The rate is below what the bottleneck delivered, so that its queue drains. */
static void begin_trial(struct throttle *throttle, uint64_t now) {
    uint64_t delivered = throttle->period.acked_bytes * SELKIE_S(1) / (now - throttle->period.began);
    throttle->state = THROTTLE_TRIAL;
    throttle->rate = delivered - delivered / 8;
    throttle->increases = 0;
    throttle->ignore_until = now;
}

/* Moves the throttle to its next state by the loss of the period, in per mille, and begins the next period. High loss
 * on many channels starts a trial at a lower rate. If the loss then falls to `loss_max`, the rate rises in steps until
 * the loss returns, or until INCREASES_MAX steps turn the throttle off. If the loss does not fall, our rate was not its
 * cause, and the throttle stays off for RETRY_AFTER. */
static void end_period(struct throttle *throttle, uint64_t now) {
    const struct throttle_period *period = &throttle->period;
    uint32_t loss = (uint32_t)(UINT64_C(1000) * period->lost / (period->acked + period->lost));
    switch (throttle->state) {
    case THROTTLE_OFF:
        if (loss > LOSS_MIN && count_losing_channels(period) >= LOSING_CHANNELS_MIN) {
            throttle->loss_max = max_u32(loss / 6, LOSS_MIN); /* P34.32: some loss may have other causes */
            begin_trial(throttle, now);
        }
        break;
    case THROTTLE_TRIAL:
        if (loss <= throttle->loss_max) {
            throttle->state = THROTTLE_ON;
        } else {
            throttle->state = THROTTLE_OFF;
            throttle->ignore_until = now + RETRY_AFTER;
        }
        break;
    case THROTTLE_ON:
        if (loss > throttle->loss_max) {
            begin_trial(throttle, now);
        } else if (++throttle->increases < INCREASES_MAX) {
            throttle->rate += throttle->rate / INCREASES_MAX;
        } else {
            throttle->state = THROTTLE_OFF;
        }
        break;
    }
    begin_period(throttle, now);
}

static void expire_period(struct throttle *throttle, uint64_t now) {
    if (now - throttle->period.began > PERIOD_MAX) {
        throttle->state = THROTTLE_OFF;
        begin_period(throttle, now);
    }
}

/* Returns true if the ack or loss of a segment counts for the current period. A segment that was sent before
 * `ignore_until` says nothing about the current rate. It does not count, and it restarts the period. Losses are
 * detected later than acks, so a period that began earlier would show too little loss. */
static bool admit_to_period(struct throttle *throttle, uint64_t sent_at, uint64_t now) {
    expire_period(throttle, now);
    if (sent_at < throttle->ignore_until) {
        begin_period(throttle, now);
    }
    return sent_at >= throttle->ignore_until;
}

/* Returns when the next segment may be sent, which may be in the past. */
static uint64_t throttle_ready_at(const struct throttle *throttle) {
    return throttle->state != THROTTLE_OFF ? throttle->ready_at : 0;
}

void throttle_on_send(struct throttle *throttle, size_t size, uint64_t now) {
    expire_period(throttle, now);
    if (throttle->state != THROTTLE_OFF) {
        uint64_t from = throttle->ready_at + BURST_US > now ? throttle->ready_at : now - BURST_US;
        throttle->ready_at = from + (size + SEGMENT_OVERHEAD) * SELKIE_S(1) / throttle->rate;
    }
}

/* Counts the segments in the current period. The period ends once it is long enough, and has enough acks to give a
 * rate. */
void throttle_on_ack(struct throttle *throttle, uint32_t segments, size_t bytes, uint64_t sent_at, uint64_t now) {
    struct throttle_period *period = &throttle->period;
    if (!admit_to_period(throttle, sent_at, now)) {
        return;
    }
    period->acked += segments;
    period->acked_bytes += bytes + (uint64_t)segments * SEGMENT_OVERHEAD;
    if (period->acked >= PERIOD_ACKS && now - period->began >= PERIOD_MIN) {
        end_period(throttle, now);
    }
}

void throttle_on_loss(struct throttle *throttle, uint32_t slot, uint32_t segments, uint64_t sent_at, uint64_t now) {
    struct throttle_period *period = &throttle->period;
    if (throttle->state == THROTTLE_OFF && period->lost == 0) { /* the sender may have been idle until just now */
        begin_period(throttle, now);
    }
    if (admit_to_period(throttle, sent_at, now)) {
        period->lost += segments;
        period->losing_channels |= UINT64_C(1) << slot % 64;
    }
}

/* ---- The pacer ---- */

enum { PACING_BURST = 64 }; /* segments per interval */

void pacer_begin_round(selkie_node *node) {
    node->messages.pacer.has_waiting_outboxes = false;
}

/* Checks the throttle, and then the segments that are left in the current interval. Once the throttle has refused one
 * outbox, it refuses all until the timer fires and serves them in turn. So no outbox overtakes one that waits. */
bool pacer_allows(selkie_node *node) {
    struct pacer *pacer = &node->messages.pacer;
    uint64_t ready_at = throttle_ready_at(&pacer->throttle);
    if (pacer->has_waiting_outboxes || ready_at > node->now) {
        pacer->has_waiting_outboxes = true;
        node_lower_deadline(node, DEADLINE_MESSAGES, max_u64(ready_at, node->now));
        return false;
    }
    if (node->now - pacer->interval_began >= PACING_US) {
        pacer->interval_began = node->now;
        pacer->segments_left = PACING_BURST; /* P34.24 */
    }
    if (pacer->segments_left == 0) {
        node_lower_deadline(node, DEADLINE_MESSAGES, pacer->interval_began + PACING_US);
    }
    return pacer->segments_left > 0;
}

bool pacer_consume(selkie_node *node) {
    if (!pacer_allows(node)) {
        return false;
    }
    node->messages.pacer.segments_left--;
    return true;
}

void pacer_on_ack(selkie_node *node, uint32_t segments, uint64_t sent_at) {
    struct pacer *pacer = &node->messages.pacer;
    if (sent_at >= pacer->interval_began) {
        pacer->segments_left = min_u32(pacer->segments_left + segments, PACING_BURST);
    }
}
