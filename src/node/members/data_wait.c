#include "node/members/data_wait.h"

#include "node/core/state.h"
#include "node/members/peer_diff.h"
#include "node/members/peer_names.h"
#include "node/members/peer_transitions.h"

/* Without new data, a member that has returned is reported with the health of its previous run. So the wait has to
 * outlast a pause that does not count as a failure. */
#define WAIT_US SIGNED_DATA_WAIT_US

enum { REPORTS_PER_WAKE = 128 }; /* after a join, the wait can end for thousands of members at once */

bool data_wait_hides(const selkie_node *node, const struct selkie_member *member) {
    return !node->host.wants_moves && peer_is_waiting(peer_record_of(node, member->slot));
}

void data_wait_begin(selkie_node *node, const struct selkie_member *member) {
    peer_begin_wait(node, member->slot, node->now);
    node_lower_deadline(node, DEADLINE_CHANGES, node->now + WAIT_US);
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
        data_wait_begin(node, member);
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
static void stop_waiting(selkie_node *node, const struct selkie_member *member) {
    if (signed_data_is_missing(node, member)) {
        data_wait_withdraw(node, member);
        return;
    }
    peer_end_wait(node, member->slot);
    peer_diff_report_active(node, member);
}

void data_wait_on_data(selkie_node *node, const struct selkie_member *member) {
    stop_waiting(node, member);
}

/* A suspicion normally waits for the member's data too. But after a quick restart, the host still uses the member,
 * and has to learn of the suspicion now. A member that lacks the signed data that it needs keeps waiting, because the
 * end of its wait would report it as failed (P41.5). */
void data_wait_on_suspicion(selkie_node *node, const struct selkie_member *member) {
    const bool is_in_use = peer_record_of(node, member->slot)->status == REPORTED_ALIVE;
    if (is_in_use && !signed_data_is_missing(node, member)) {
        stop_waiting(node, member);
    }
}

/* The start of the run is reported before its end, unless the run has no valid signed data. */
void data_wait_on_down(selkie_node *node, const struct selkie_member *member) {
    if (signed_data_was_missing(node, member)) {
        peer_end_wait(node, member->slot);
    } else {
        stop_waiting(node, member);
    }
}

void data_wait_end_overdue(selkie_node *node) {
    struct selkie_member member;
    struct selkie_cursor cursor = {0};
    unsigned count = 0;
    while (selkie_next(node->engine, &cursor, &member)) {
        const struct peer_record *record = peer_record_of(node, member.slot);
        if (!peer_is_waiting(record)) {
            continue;
        }
        const uint64_t end_us = record->waits_since_us + WAIT_US;
        if (end_us > node->now) {
            node_lower_deadline(node, DEADLINE_CHANGES, end_us);
            continue;
        }
        if (is_withdrawn(node, &member)) {
            continue;
        }
        if (count == REPORTS_PER_WAKE) {
            /* Go on in the next wake-up. But pause if memory is short, or the same reports would fail again at once. */
            const uint64_t pause_us = node->changes.has_gaps ? CHANGE_QUEUE_RETRY_US : 0;
            node_lower_deadline(node, DEADLINE_CHANGES, node->now + pause_us);
            return;
        }
        count++;
        stop_waiting(node, &member);
    }
}
