#include "node/join/life_cycle.h"

#include "node/core/state.h"
#include "node/join/seeds.h"
#include "node/kv/handover.h"
#include "node/messages/messages.h"
#include "node/queries/answers.h"
#include "node/requests/requests.h"

#define JOIN_TIMEOUT_DEFAULT SELKIE_S(3)
#define RETURN_SPREAD_US SELKIE_S(2) /* until gossip has told all members that we are back */
#define LONG_PAUSE_US SELKIE_S(60)

void life_cycle_init(selkie_node *node, const struct selkie_node_options *options) {
    node->joining.timeout_us = options->join_timeout_us != 0 ? options->join_timeout_us : JOIN_TIMEOUT_DEFAULT;
}

int life_cycle_join(selkie_node *node, const char *seeds) {
    struct joining *joining = &node->joining;
    int error = seeds_join(node, seeds);
    /* P37.1: a node that is alone becomes JOINING, unless there is nobody to wait for. */
    if (error == 0 && joining->state == SELKIE_NODE_STATE_ALONE && seeds_expect_members(node)) {
        joining->state = SELKIE_NODE_STATE_JOINING;
        joining->ends_at = node->now + joining->timeout_us;
        joining->awaits_seeds = true;
        joining->data_due_at = 0; /* the wait for member data begins only when the first member appears */
        node_lower_deadline(node, DEADLINE_JOINING, joining->ends_at);
    }
    return error;
}

/* Searches from the cursor for an active member. If `with_data` is true, the member's data must have arrived, and
 * otherwise it must not have arrived. Returns true if there is such a member, and leaves the cursor before it. Skips
 * members whose signed data is overdue, because we no longer wait for them (P41.5). */
static bool find_by_data(const selkie_node *node, struct selkie_cursor *cursor, bool with_data) {
    struct selkie_member member;
    size_t size;
    for (struct selkie_cursor next = *cursor; selkie_next(node->engine, &next, &member); *cursor = next) {
        if (member.state == SELKIE_DOWN || signed_data_is_overdue(node, &member)) {
            continue;
        }
        const bool has_data = selkie_member_data(node->engine, member.identity, &size) != NULL;
        if (has_data == with_data) {
            return true;
        }
    }
    return false;
}

static bool has_data_of_some_member(const selkie_node *node) {
    return find_by_data(node, &(struct selkie_cursor){0}, true);
}

/* Returns true if the data of some active member has not arrived. This runs in every call of a joining node, so the
 * search resumes at the member that it found last time. If no member from there on lacks data, it searches once more
 * from the start. */
static bool lacks_data_of_some_member(selkie_node *node) {
    if (find_by_data(node, &node->joining.lacking, false)) {
        return true;
    }
    node->joining.lacking = (struct selkie_cursor){0};
    return find_by_data(node, &node->joining.lacking, false);
}

/* Returns true once the join has timed out, there is nobody to wait for, or the data of all members has arrived. The
 * data matters because the owners of keys depend on tags. */
static bool is_done_joining(selkie_node *node) {
    if (node->now >= node->joining.ends_at) {
        return true;
    }
    if (selkie_active_count(node->engine) == 0) {
        return !seeds_expect_members(node);
    }
    return !lacks_data_of_some_member(node);
}

/* Returns ALONE, JOINING or JOINED. JOINING lasts until the join is done (P37.2). JOINED begins when we have the member
 * data of at least one other member, and lasts while any other member is active. */
static enum selkie_node_state next_state(selkie_node *node) {
    enum selkie_node_state state = node->joining.state;
    if (state == SELKIE_NODE_STATE_JOINING && !is_done_joining(node)) {
        return state;
    }
    if (selkie_active_count(node->engine) == 0) {
        return SELKIE_NODE_STATE_ALONE;
    }
    const bool has_joined = state == SELKIE_NODE_STATE_JOINED || has_data_of_some_member(node);
    return has_joined ? SELKIE_NODE_STATE_JOINED : SELKIE_NODE_STATE_ALONE;
}

/* Returns true while we have not met the cluster that the seeds lead to, even after the join has timed out. Once the
 * first member appears, we wait for the data of all members, for at most one more join timeout. So a seed that answers
 * late gets as much time to deliver that data as one that answers at once. */
static bool still_awaits_seeds(selkie_node *node) {
    struct joining *joining = &node->joining;
    if (selkie_active_count(node->engine) == 0) {
        return seeds_expect_members(node);
    }
    if (joining->data_due_at == 0) {
        joining->data_due_at = node->now + joining->timeout_us;
    }
    return node->now < joining->data_due_at && lacks_data_of_some_member(node);
}

/* ---- Returning after a failure (P37.8) ---- */

/* Senders skip us until they know that we are back, so an immediate report would come before the last missed
 * message. */
static void note_return(selkie_node *node) {
    node->joining.return_spread_at = node->now + RETURN_SPREAD_US;
    node_lower_deadline(node, DEADLINE_RETURN, node->joining.return_spread_at);
}

void life_cycle_notify(selkie_node *node, const struct selkie_notification *notification) {
    if (notification->kind == SELKIE_NOTIFY_MEMBER_UP) {
        node->joining.has_met_member = true;
    } else if (notification->kind == SELKIE_NOTIFY_REJOIN) {
        note_return(node);
    }
}

/* After a long pause the other members may have removed us, and then nobody tells us that we had failed. */
void life_cycle_paused(selkie_node *node, uint64_t duration_us) {
    if (duration_us >= LONG_PAUSE_US) {
        note_return(node);
    }
}

/* A node that is not JOINED now reports that state anyway when it reaches it. A further return does not postpone the
 * report of an earlier one, but gets its own. */
void life_cycle_report_return(selkie_node *node) {
    struct joining *joining = &node->joining;
    joining->repeats_state = selkie_node_get_state(node) == SELKIE_NODE_STATE_JOINED;
    if (joining->return_spread_at > node->now) {
        node_lower_deadline(node, DEADLINE_RETURN, joining->return_spread_at);
    }
}

/* ---- Reporting ---- */

/* Does one step per call: reports a state that the host has not seen yet, or else computes the next state. When joining
 * ends, the messages and requests that have waited for the member list go out. */
bool life_cycle_deliver(selkie_node *node) {
    struct joining *joining = &node->joining;
    const enum selkie_node_state visible = selkie_node_get_state(node);
    if (visible != joining->reported || joining->repeats_state) {
        joining->reported = visible;
        joining->repeats_state = false;
        if (node->host.state_changed != NULL) {
            node->host.state_changed(node->host.ctx, visible);
        }
        return true;
    }
    if (joining->awaits_seeds) {
        joining->awaits_seeds = still_awaits_seeds(node);
    }
    const enum selkie_node_state before = joining->state;
    if (!node_has_announced_leave(node)) {
        joining->state = next_state(node);
    }
    if (before == SELKIE_NODE_STATE_JOINING && joining->state != before) {
        node->deadlines[DEADLINE_JOINING] = NEVER;
        messages_joined(node);
        requests_review_soon(node);
    }
    return joining->state != before;
}

/* ---- Public calls ---- */

enum selkie_node_state selkie_node_get_state(const selkie_node *node) {
    if (node_is_leaving(node)) {
        return node->life_cycle == NODE_LEFT ? SELKIE_NODE_STATE_LEFT : SELKIE_NODE_STATE_LEAVING;
    }
    return node->joining.state;
}

const char *selkie_node_state_name(enum selkie_node_state state) {
    static const char *const names[] = {"alone", "joining", "joined", "leaving", "left"};
    return (unsigned)state < sizeof names / sizeof *names ? names[state] : "unknown";
}

/* Returns true if the host has sent something to all, and this node expects members but has never met one (P37.9). */
static bool has_reached_nobody(const selkie_node *node) {
    const struct joining *joining = &node->joining;
    return joining->has_sent_to_all && !joining->has_met_member && selkie_node_census(node, NULL).expects_machine;
}

uint64_t selkie_node_undelivered(const selkie_node *node) {
    uint64_t lost = node_is_leaving(node) ? node->messages.lost_count - node->leave.lost_before : 0;
    const uint64_t count = lost + messages_count_pending(node) + requests_count_pending(node) +
                           answers_count_pending(node) + node->events.queue.count;
    if (count == 0 && (has_reached_nobody(node) || leave_has_lost_event(node) || kv_handover_may_lose_writes(node))) {
        return 1;
    }
    return count;
}
