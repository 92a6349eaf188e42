#include "node/messages/stall.h"

#include "node/core/state.h"

#define MEASURE_EVERY SELKIE_S(1)
#define PAUSE_MIN (2 * MEASURE_EVERY) /* a longer gap between measurements is a pause of this process */
#define PROBE_AFTER SELKIE_S(3)
#define LOG_AFTER SELKIE_S(10)

void stall_restart(struct stall *stall, uint64_t now) {
    *stall = (struct stall){.measured_at = now};
}

void stall_measure(struct stall *stall, uint64_t now, bool skips_pauses) {
    uint64_t elapsed_us = now - stall->measured_at;
    if (skips_pauses) {
        elapsed_us = min_u64(elapsed_us, PAUSE_MIN);
    }
    stall->duration_us += elapsed_us;
    stall->measured_at = now;
}

static uint64_t log_after(const selkie_node *node) {
    return min_u64(node->messages.timeout_us, LOG_AFTER);
}

uint64_t stall_due(const selkie_node *node, const struct stall *stall) {
    uint64_t limit_us = stall->duration_us >= log_after(node) ? node->messages.timeout_us : log_after(node);
    uint64_t left_us = limit_us > stall->duration_us ? limit_us - stall->duration_us : 0;
    return stall->measured_at + min_u64(left_us, MEASURE_EVERY);
}

bool stall_wants_probe(const struct stall *stall) {
    return stall->duration_us >= PROBE_AFTER && !stall->is_logged;
}

bool stall_wants_data(const struct stall *stall) {
    return stall->duration_us >= PROBE_AFTER;
}

/* Returns advice for the operator. After a stall of PROBE_AFTER, the outbox sends a small, empty segment with each
 * retransmission. So if an ack has arrived since then and the stall goes on, only small datagrams get through. The
 * first text is about the probes of the failure detector. */
static const char *likely_cause(const selkie_node *node, const struct stall *stall, const struct selkie_inet *receiver,
                                bool has_data) {
    struct selkie_member member;
    if (selkie_find(node->engine, receiver, &member) && member.state != SELKIE_ALIVE) {
        return "it does not answer probes either, so it is probably paused or down";
    }
    if (!has_data) {
        return "its name and tags have not arrived; check the MTU of the path, or lower max_datagram_size";
    }
    if (stall->acked_at != 0 && node->now - stall->acked_at < LOG_AFTER - PROBE_AFTER) {
        return "small datagrams arrive and large ones do not; check the MTU of the path, or lower max_datagram_size";
    }
    return "it is alive, but the direct path seems to be blocked; check firewalls and routes in both directions";
}

void stall_log(selkie_node *node, struct stall *stall, const struct selkie_inet *receiver, bool has_data) {
    if (!stall->is_logged && stall->duration_us >= log_after(node)) {
        stall->is_logged = true;
        problem_report(node, PROBLEM_STALL, receiver, likely_cause(node, stall, receiver, has_data));
    }
}
