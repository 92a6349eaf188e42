#include "node/members/data_wait.h"

#include "base/minmax.h"
#include "node/core/state.h"
#include "node/members/peer_diff.h"
#include "node/members/peer_names.h"
#include "node/members/peer_transitions.h"

/* 10 s. A machine may stall while it boots, and an early start would show its services as healthy as before its
 * failure. So the wait outlasts a pause that does not count as a failure. */
#define WAIT_US SIGNED_DATA_WAIT_US

/* A run that starts after the wait has ended may be the healthy one, and its data is only a moment behind. */
#define LAST_RUN_WAIT_US SELKIE_S(2)

enum { REPORTS_PER_WAKE = 128 }; /* after a join, the wait can end for thousands of members at once */

bool data_wait_hides(const selkie_node *node, const struct selkie_member *member) {
    return !node->host.wants_moves && peer_is_waiting(peer_record_of(node, member->slot));
}

static bool host_sees_previous_run(const selkie_node *node, const struct selkie_member *member) {
    return data_wait_hides(node, member) && peer_is_known(peer_record_of(node, member->slot));
}

static bool is_in_crash_loop(const selkie_node *node, const struct selkie_member *member) {
    return peer_record_of(node, member->slot)->state == PEER_CRASH_LOOP;
}

/* Returns true if the end of the wait means FAILED for the previous run. A member that lacks the signed data that it
 * needs is instead withdrawn after 10 s, whatever happens (P41.5). */
static bool fails_at_timeout(const selkie_node *node, const struct selkie_member *member) {
    return host_sees_previous_run(node, member) && !signed_data_is_missing(node, member);
}

/* Returns true if a suspicion prolongs the wait. A suspect may only be paused, so the failure detector decides about
 * it. In a crash loop, a suspect run is probably dead, and must not join. */
static bool waits_out_suspicions(const selkie_node *node, const struct selkie_member *member) {
    return fails_at_timeout(node, member) || is_in_crash_loop(node, member);
}

/* Returns when we learned of the member's latest run. */
static uint64_t restarted_us(const selkie_node *node, const struct selkie_member *member) {
    return rows_at(node, member->slot)->known_since;
}

/* After a single restart, the data may be late because we are cut off. That is no reason to report a failure sooner
 * than for any other silent member. */
static uint64_t end_of_wait_us(const selkie_node *node, const struct selkie_member *member) {
    const uint64_t since_us = peer_record_of(node, member->slot)->waits_since_us;
    if (fails_at_timeout(node, member) && restarted_us(node, member) <= since_us) {
        return since_us + max_u64(WAIT_US, node_failed_after(node));
    }
    return since_us + WAIT_US;
}

static void arm_timer(selkie_node *node, const struct selkie_member *member) {
    node_lower_deadline(node, DEADLINE_CHANGES, end_of_wait_us(node, member));
}

/* ---- Members without valid signed data ---- */

void data_wait_withdraw(selkie_node *node, const struct selkie_member *member) {
    const struct peer_record *record = peer_record_of(node, member->slot);
    struct selkie_member failed = *member;
    failed.state = SELKIE_DOWN;
    failed.accuser = NULL;
    peer_end_wait(node, member->slot);
    if (peer_is_live_for_host(record)) {
        peer_names_end(node, SELKIE_NODE_FAILED, &failed);
    }
    peer_names_forget(node, &failed);
    if (member->state != SELKIE_DOWN) {
        /* It is reported again when valid data arrives. That is no new wait, so it gets no new time. */
        peer_begin_wait(node, member->slot, record->waits_since_us);
    }
}

void data_wait_review(selkie_node *node, const struct selkie_member *member) {
    if (peer_is_waiting(peer_record_of(node, member->slot))) {
        node_lower_deadline(node, DEADLINE_CHANGES, node->now + WAIT_US);
    } else if (signed_data_is_missing(node, member)) {
        data_wait_withdraw(node, member);
    }
}

/* Such a member's wait can time out without anything to report. */
static bool is_withdrawn(const selkie_node *node, const struct selkie_member *member) {
    return peer_record_of(node, member->slot)->status == REPORTED_NOTHING && member->state != SELKIE_DOWN &&
           signed_data_is_missing(node, member);
}

/* ---- The end of a wait ---- */

/* Reports the member with the data that we have, or withdraws it if it lacks the signed data that it needs. */
static void end_wait_and_report(selkie_node *node, const struct selkie_member *member) {
    if (signed_data_is_missing(node, member)) {
        data_wait_withdraw(node, member);
        return;
    }
    peer_end_wait(node, member->slot);
    peer_diff_report_active(node, member);
}

/* The run that the host knows is dead, and the host may still send work to it. RESTARTED would have no name, which
 * programs do not expect of a peer, so this reports FAILED. */
static void fail_previous_run(selkie_node *node, const struct selkie_member *member) {
    struct selkie_member failed = *member;
    failed.state = SELKIE_DOWN;
    failed.accuser = NULL;
    peer_suspect_previous_run(node, member); /* a crash loop can outrun the probes */
    peer_names_end(node, SELKIE_NODE_FAILED, &failed);
    if (host_sees_previous_run(node, member)) {
        return; /* there is a gap, so the timer fires again */
    }
    if (node->now - restarted_us(node, member) >= WAIT_US) {
        peer_diff_report_active(node, member);
    } else {
        peer_begin_crash_loop(node, member->slot, restarted_us(node, member));
        arm_timer(node, member);
    }
}

/* ---- Notifications ---- */

void data_wait_begin(selkie_node *node, const struct selkie_member *member) {
    if (is_in_crash_loop(node, member)) {
        peer_extend_wait(node, member->slot, node->now);
    } else if (fails_at_timeout(node, member) && node->now >= end_of_wait_us(node, member)) {
        peer_extend_wait(node, member->slot, node->now + LAST_RUN_WAIT_US - WAIT_US);
    } else {
        peer_begin_wait(node, member->slot, node->now);
    }
    if (peer_is_waiting(peer_record_of(node, member->slot))) { /* otherwise there was no memory */
        arm_timer(node, member);
    }
}

void data_wait_on_data(selkie_node *node, const struct selkie_member *member) {
    end_wait_and_report(node, member);
}

/* After a quick restart, the host still uses the member, and has to learn of the suspicion now. */
void data_wait_on_suspicion(selkie_node *node, const struct selkie_member *member) {
    const bool is_in_use = peer_record_of(node, member->slot)->status == REPORTED_ALIVE;
    if (host_sees_previous_run(node, member)) {
        peer_suspect_previous_run(node, member);
    } else if (is_in_use && !signed_data_is_missing(node, member)) { /* otherwise it would be withdrawn too early */
        end_wait_and_report(node, member);
    }
}

/* The new run may have been paused, and can only send its data now. The previous run does not recover. */
void data_wait_on_refutation(selkie_node *node, const struct selkie_member *member) {
    if (waits_out_suspicions(node, member)) {
        peer_extend_wait(node, member->slot, node->now);
        arm_timer(node, member);
    }
}

void data_wait_on_down(selkie_node *node, const struct selkie_member *member) {
    if (is_in_crash_loop(node, member)) {
        peer_end_wait(node, member->slot); /* the host knows of its end already */
        return;
    }
    if (host_sees_previous_run(node, member) || signed_data_was_missing(node, member)) {
        peer_end_wait(node, member->slot); /* this run gets no JOINED or RESTARTED */
    } else {
        end_wait_and_report(node, member);
    }
    peer_diff_report_down(node, member);
}

/* ---- The timer ---- */

void data_wait_after_gap(selkie_node *node, const struct selkie_member *member) {
    if (!host_sees_previous_run(node, member)) {
        return; /* it is reported when its wait ends */
    }
    if (peer_record_of(node, member->slot)->is_repeat_due) {
        peer_repeat(node, member);
    }
    if (member->state == SELKIE_SUSPECT) {
        peer_suspect_previous_run(node, member);
    }
}

/* A run that has started at the end of the wait shows a crash loop, whose runs may all become suspect in time. */
static bool awaits_failure_detector(const selkie_node *node, const struct selkie_member *member) {
    return member->state == SELKIE_SUSPECT && waits_out_suspicions(node, member) &&
           restarted_us(node, member) + LAST_RUN_WAIT_US < end_of_wait_us(node, member);
}

static void on_timeout(selkie_node *node, const struct selkie_member *member) {
    if (fails_at_timeout(node, member)) {
        fail_previous_run(node, member);
    } else {
        end_wait_and_report(node, member);
    }
}

void data_wait_end_overdue(selkie_node *node) {
    struct selkie_member member;
    struct selkie_cursor cursor = {0};
    unsigned count = 0;
    while (selkie_next(node->engine, &cursor, &member)) {
        if (!peer_is_waiting(peer_record_of(node, member.slot))) {
            continue;
        }
        const uint64_t end_us = end_of_wait_us(node, &member);
        if (end_us > node->now) {
            node_lower_deadline(node, DEADLINE_CHANGES, end_us);
            continue;
        }
        if (awaits_failure_detector(node, &member) || is_withdrawn(node, &member)) {
            continue;
        }
        if (count == REPORTS_PER_WAKE) {
            /* Go on in the next wake-up. But pause if memory is short, or the same reports would fail again at once. */
            const uint64_t pause_us = node->changes.has_gaps ? CHANGE_QUEUE_RETRY_US : 0;
            node_lower_deadline(node, DEADLINE_CHANGES, node->now + pause_us);
            return;
        }
        count++;
        on_timeout(node, &member);
    }
}
