#include "node/deadlines.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "node/core/state.h"
#include "node/events/gossip.h"
#include "node/events/repair.h"
#include "node/join/absent.h"
#include "node/leader/leader.h"
#include "node/leader/voters.h"
#include "node/messages/messages.h"

#define PAUSE_MIN SELKIE_MS(200) /* shorter ones harm nobody */

uint64_t deadlines_next(const selkie_node *node) {
    uint64_t due = selkie_schedule_next_due(node->timers);
    for (unsigned i = 0; i < DEADLINE_COUNT; i++) {
        due = node->deadlines[i] < due ? node->deadlines[i] : due;
    }
    return due;
}

int selkie_node_wait_ms(const selkie_node *node) {
    uint64_t due = deadlines_next(node), now = node->host.now(node->host.ctx);
    if (due == NEVER) {
        return -1;
    }
    uint64_t wait_ms = due > now ? (due - now + 999) / 1000 : 0;
    return wait_ms < INT_MAX ? (int)wait_ms : INT_MAX;
}

void deadlines_notice_pause(selkie_node *node) {
    uint64_t due = deadlines_next(node), since = due > node->last ? due : node->last;
    if (node->last != NEVER && since != NEVER && node->now > since && node->now - since >= PAUSE_MIN) {
        char length[40];
        snprintf(length, sizeof length, "%" PRIu64 " ms", (node->now - since) / 1000);
        problem_report(node, PROBLEM_PAUSE, NULL, length);
        node_check(node, selkie_paused(node->engine, node->now - since));
        leader_paused(node, node->now - since);
    }
}

static void revive(selkie_node *node) {
    node_check(node, selkie_restart_timers(node->engine));
}

/* The call in which an event or the snapshot is due ends by telling the host, so these deadlines need no function. */
static void (*const work[DEADLINE_COUNT])(selkie_node *node) = {
    [DEADLINE_JOIN] = seeds_ask,
    [DEADLINE_LEAVE] = leave_repeat,
    [DEADLINE_LEFT] = leave_give_up,
    [DEADLINE_ANNOUNCE] = changes_announce,
    [DEADLINE_ABSENT] = absent_list,
    [DEADLINE_NAME] = changes_check_name,
    [DEADLINE_FORGET] = duplicate_names_forget,
    [DEADLINE_REVIVE] = revive,
    [DEADLINE_SPREAD] = event_gossip_run,
    [DEADLINE_COMPARE] = event_repair_run,
    [DEADLINE_QUERY] = queries_retransmit,
    [DEADLINE_MESSAGES] = messages_run,
    [DEADLINE_LEADER] = election_run,
    [DEADLINE_STALE] = known_depose_stale,
    [DEADLINE_QUORUM] = voters_check_quorum,
    [DEADLINE_REACH] = queries_reach,
    [DEADLINE_MARKER] = propagation_run,
};

void deadlines_run(selkie_node *node) {
    struct selkie_timer timer;
    while (selkie_schedule_pop(node->timers, node->now, &timer)) {
        node_check(node, selkie_handle_timer(node->engine, &timer));
    }
    for (unsigned i = 0; i < DEADLINE_COUNT; i++) {
        if (work[i] != NULL && node->deadlines[i] <= node->now) {
            node->deadlines[i] = NEVER;
            work[i](node);
        }
    }
}
