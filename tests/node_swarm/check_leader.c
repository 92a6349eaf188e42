/* Checks leader election; check_leader.h states the invariants. */
#include "check_leader.h"

#include <inttypes.h>
#include <string.h>

#include "world.h"

/* Returns the leader that a process would name now, with term 0 if there is none. */
static struct selkie_node_leader current_leader(const struct process *process) {
    struct selkie_node_leader leader = {0};
    (void)selkie_node_leader(process->node, &leader);
    return leader;
}

static bool is_same_leader(const struct selkie_node_leader *a, const struct selkie_node_leader *b) {
    return a->term == b->term && a->is_self == b->is_self && memcmp(&a->address, &b->address, sizeof a->address) == 0;
}

static const char *name_of(const struct world *world, const struct selkie_node_leader *leader) {
    return leader->term != 0 ? network_name(world, network_address(&leader->address)) : "nobody";
}

/* ---- Safety ---- */

static void check_lease(struct process *leader) {
    struct world *world = leader->world;
    count_check(world, LEADER_LEASE);
    FOR_EACH_PROCESS(world, other) {
        if (other != leader && current_leader(other).is_self) {
            violate(world, LEADER_LEASE, NO_SUBJECTS, "%s and %s%s lead at the same time", leader->name, other->name,
                    process_is_responsive(other) ? "" : " (paused)");
        }
    }
}

static bool terms_must_rise(const struct world *world) {
    const struct leader_history *history = &world->leaders;
    return plan_has_majority_quorum(world->plan) && (!history->snapshot_was_wrong || !history->wall_clock_was_wrong);
}

static void check_term(struct process *leader, uint64_t term) {
    struct world *world = leader->world;
    const struct leader_history *history = &world->leaders;
    count_check(world, LEADER_TERMS);
    if (history->snapshot_was_wrong || history->wall_clock_was_wrong) {
        count_situation(world, history->snapshot_was_wrong ? TERMS_RELY_ON_CLOCKS : TERMS_RELY_ON_SNAPSHOTS);
    }
    if (term < history->highest_term || (term == history->highest_term && leader != history->latest)) {
        violate(world, LEADER_TERMS, NO_SUBJECTS, "%s leads in term %" PRIu64 " after %s led in term %" PRIu64,
                leader->name, term, history->latest->name, history->highest_term);
    }
}

static void begin_leadership(struct process *leader, uint64_t term) {
    struct world *world = leader->world;
    struct leader_history *history = &world->leaders;
    const struct process *former = history->latest;
    if (former != NULL && terms_must_rise(world)) {
        check_term(leader, term);
    }
    if (former != NULL && former != leader) {
        bool is_paused = former->node != NULL && !process_is_responsive(former);
        count_situation(world, is_paused ? LEADER_REPLACED_WHILE_PAUSED : LEADER_CHANGED);
    }
    history->latest = leader;
    history->highest_term = term > history->highest_term ? term : history->highest_term;
}

static void check_leadership(struct process *process, const struct selkie_node_leader *leader) {
    uint64_t term = leader->is_self ? leader->term : 0;
    if (term != 0 && plan_has_majority_quorum(process->world->plan)) {
        check_lease(process);
    }
    if (term != 0 && (term != process->leader.leading_term || process != process->world->leaders.latest)) {
        begin_leadership(process, term);
    }
    process->leader.leading_term = term;
}

/* ---- Notifications ---- */

static void check_notified(struct process *process, const struct selkie_node_leader *actual) {
    struct world *world = process->world;
    const struct selkie_node_leader *notified = &process->leader.notified;
    count_check(world, LEADER_NOTIFIED);
    if (!is_same_leader(notified, actual)) {
        violate(world, LEADER_NOTIFIED, NO_SUBJECTS,
                "%s was told of %s in term %" PRIu64 ", but selkie_node_leader names %s in term %" PRIu64,
                process->name, name_of(world, notified), notified->term, name_of(world, actual), actual->term);
    }
}

void leader_on_notification(struct process *process, const struct selkie_node_leader *given) {
    struct world *world = process->world;
    struct leader_view *view = &process->leader;
    const struct selkie_node_leader leader = given != NULL ? *given : (struct selkie_node_leader){0};
    trace(world, TOPIC_LEADER, process, "%s %s, term %" PRIu64, leader.is_self ? "LEADS as" : "follows",
          name_of(world, &leader), leader.term);
    if (is_same_leader(&leader, &view->notified)) {
        violate(world, LEADER_NOTIFIED, NO_SUBJECTS, "%s is notified although nothing changed", process->name);
    }
    if (world->phase == PHASE_CALM) {
        violate(world, LEADER_STABLE, NO_SUBJECTS, "%s is told that %s leads, without any fault", process->name,
                name_of(world, &leader));
    }
    view->notified = leader;
    view->highest_term = leader.term > view->highest_term ? leader.term : view->highest_term;
    leader_check_process(process);
}

void leader_on_raised_term(struct process *process, uint64_t term) {
    if (term >= process->leader.highest_term) {
        process->leader.highest_term = term + 1;
    }
}

void leader_check_process(struct process *process) {
    const struct selkie_node_leader leader = current_leader(process);
    check_notified(process, &leader);
    check_leadership(process, &leader);
}

void leader_check_idle_process(struct process *process) {
    if (process_is_responsive(process) && process_wake_time(process) > process->world->now_us) {
        leader_check_process(process);
    }
}

/* ---- Liveness ---- */

/* Without the precondition of leader-terms, a term is forgotten when all processes that knew it have ended. */
static uint64_t highest_known_term(struct world *world) {
    uint64_t highest = terms_must_rise(world) ? world->leaders.highest_term : 0;
    FOR_EACH_PROCESS(world, process) {
        highest = process->leader.highest_term > highest ? process->leader.highest_term : highest;
    }
    return highest;
}

static const struct process *find_leader(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        if (current_leader(process).is_self) {
            return process;
        }
    }
    return NULL;
}

void leader_check_settled(struct world *world) {
    const struct process *leader = find_leader(world);
    count_check(world, LEADER_ELECTED);
    if (leader == NULL) {
        report_unsettled(world, LEADER_ELECTED, NO_SUBJECTS, "nobody leads");
        return;
    }
    struct selkie_node_leader expected = current_leader(leader);
    FOR_EACH_PROCESS(world, process) {
        const struct selkie_node_leader actual = current_leader(process);
        expected.is_self = process == leader;
        if (!is_same_leader(&actual, &expected)) {
            report_unsettled(world, LEADER_ELECTED, NO_SUBJECTS,
                             "%s leads in term %" PRIu64 ", but %s names %s in term %" PRIu64, leader->name,
                             expected.term, process->name, name_of(world, &actual), actual.term);
        }
    }
    count_check(world, LEADER_HIGHEST);
    if (expected.term < highest_known_term(world)) {
        report_unsettled(world, LEADER_HIGHEST, NO_SUBJECTS,
                         "%s leads in term %" PRIu64 ", but there was term %" PRIu64, leader->name, expected.term,
                         highest_known_term(world));
    }
}
