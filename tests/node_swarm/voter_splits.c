#include "voter_splits.h"

#include <inttypes.h>
#include <string.h>

#include "world.h"

#include "common/node_calls.h"

#define CUT_MAX_US SELKIE_S(1000) /* longer than the phase, which ends its cuts itself */
#define DETECTION_US SELKIE_S(12) /* until the other sides have failed */
#define ELECTION_US SELKIE_S(8)   /* for a restart and an election */
#define LEAVE_TIMEOUT_US SELKIE_S(1)
#define STEADY_LATENCY_MAX_US SELKIE_MS(40)

enum { RUNS_PERCENT = 30, SIDES_MAX = 3, RESTARTS_MAX = 4, SPLITS = 3, CHANGES_MAX = 8 };

/* ---- The operator ---- */

/* The operator makes sure that no other voter runs out of reach. */
static bool sees_all_processes(struct process *process) {
    FOR_EACH_PROCESS(process->world, other) {
        struct selkie_node_member member;
        const struct selkie_inet address = network_inet(process->world, other->machine->address);
        if (!selkie_node_find(process->node, &address, &member) || member.status != SELKIE_MEMBER_ALIVE) {
            return false;
        }
    }
    return true;
}

static bool may_need_drop(const struct world *world, unsigned election) {
    return !elections_have_majority_quorum(world->plan, election) || world->leaders.of[election].have_voters_changed ||
           leader_has_lost_voters_beside_new_one(world, election);
}

void voter_splits_operate(struct world *world) {
    for (unsigned election = 0; election < world->plan->elections.count; election++) {
        const char *name = elections_name(election);
        FOR_EACH_PROCESS(world, process) {
            const bool is_vacant = process->leader.of[election].notified.term == 0;
            if (!is_vacant || !may_need_drop(world, election) || !process_can_call(process)) {
                continue;
            }
            if (election_of(process->node, name).missing_voters != 0 && sees_all_processes(process)) {
                trace(world, TOPIC_LEADER, process, "[%s] drops the missing voters", name);
                (void)!selkie_node_drop_missing_voters(process->node, name);
                process_after_call(process);
            }
        }
    }
}

/* ---- A small quorum ---- */

static uint64_t running_voters(struct world *world) {
    uint64_t voters = 0;
    FOR_EACH_PROCESS(world, process) {
        voters |= bit(process->machine->index);
    }
    return voters & world->plan->elections.of[PLAIN].voters;
}

static unsigned count_of(uint64_t machines) {
    return (unsigned)__builtin_popcountll(machines);
}

static void set_quorum(struct world *world, struct plan *plan, uint32_t quorum) {
    trace(world, TOPIC_FAULTS, NULL, "the quorum becomes %" PRIu32 ", which is too small", quorum);
    plan->quorum = plan->elections.of[PLAIN].quorum = quorum;
    FOR_EACH_PROCESS(world, process) {
        if (process->machine->plan->is_candidate && vote_in(process->node, ELECTION, quorum) != 0) {
            violate(world, NODE_CONTRACT, NO_SUBJECTS, "%s refuses the new quorum", process->name);
        }
        process_after_call(process);
    }
}

/* Returns the side of the leader. */
static uint64_t split_network(struct world *world, struct draw *draw, const struct process *leader) {
    const struct fault fault = {.world = world, .until_us = world->now_us + CUT_MAX_US};
    const unsigned side_count = DRAW_ONE_OF(draw, 2, 2, 2, SIDES_MAX);
    const uint64_t all = bit(world->plan->machine_count) - 1;
    uint64_t sides[SIDES_MAX] = {0}, leaders_side = 0;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        sides[draw_below(draw, side_count)] |= bit(i);
    }
    for (unsigned side = 0; side < side_count; side++) {
        fault_impair(&fault, sides[side], all & ~sides[side], LINK_CUT, 1);
        if ((sides[side] & bit(leader->machine->index)) != 0) {
            leaders_side = sides[side];
        }
    }
    return leaders_side;
}

static void check_leader_stays(struct world *world, const struct process *leader, uint64_t term, uint64_t side) {
    const uint64_t voters = world->plan->elections.of[PLAIN].voters;
    if (2 * count_of(side & running_voters(world)) < count_of(voters) ||
        world->plan->latency_us > STEADY_LATENCY_MAX_US) {
        return;
    }
    count_check(world, LEADER_STAYS);
    const struct selkie_node_election election = election_of(leader->node, ELECTION);
    if (!election.is_self || election.term != term) {
        violate(world, LEADER_STAYS, NO_SUBJECTS, "%s has lost its term, although it has half of the voters",
                leader->name);
    }
}

static void restart(struct world *world, struct draw *draw, struct process *process, bool leaves) {
    struct machine *machine = process->machine;
    const struct fault fault = {.world = world, .draw = draw, .machine = machine, .process = process};
    if (!process_can_call(process) || !faults_can_end_process(world)) {
        return;
    }
    if (leaves) {
        trace(world, TOPIC_FAULTS, process, "leaves");
        machine->stays_off = false; /* as the only seed, it may have left before */
        process_leave(process, LEAVE_TIMEOUT_US);
    } else if (fault_end_process(&fault, "is killed", true)) {
        process_start_at(world, machine, world->now_us + draw_between(draw, SELKIE_MS(1), SELKIE_S(2)));
    }
}

static void restart_voters(struct world *world, struct draw *draw) {
    for (unsigned left = draw_below(draw, RESTARTS_MAX + 1); left > 0; left--) {
        const bool is_power_cut = draw_chance(draw, 20);
        const bool leaves = !is_power_cut && draw_chance(draw, 50);
        const unsigned victim = draw_below(draw, world->plan->machine_count);
        FOR_EACH_PROCESS(world, process) {
            if (is_power_cut || process->machine->index == victim) {
                restart(world, draw, process, leaves);
            }
        }
        world_run_until(world, world->now_us + draw_between(draw, 0, ELECTION_US));
    }
}

void voter_splits_lower_quorum(struct world *world, struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_SMALL_QUORUM);
    const unsigned voters = count_of(running_voters(world));
    if (!draw_chance(&draw, RUNS_PERCENT) || voters < 2 || plan->ageing.is_on || !world->is_settled) {
        return;
    }
    leader_forget_handover(world);
    world->phase = PHASE_FAULTS;
    set_quorum(world, plan, draw_chance(&draw, 50) ? voters / 2 : 1 + draw_below(&draw, voters / 2));
    if (!run_recovery(world)) {
        return;
    }
    world->phase = PHASE_FAULTS;
    world->leaders.have_run_together = true;
    const struct process *leader = world->leaders.of[PLAIN].latest;
    const uint64_t term = election_of(leader->node, ELECTION).term;
    const uint64_t side = split_network(world, &draw, leader);
    if (draw_chance(&draw, 60)) {
        world_run_until(world, world->now_us + DETECTION_US);
        check_leader_stays(world, leader, term, side);
    }
    restart_voters(world, &draw);
    world_run_until(world, world->now_us + DETECTION_US + ELECTION_US);
    network_end_cuts(world);
    (void)run_recovery(world);
}

/* ---- Changes ---- */

struct changes {
    struct world *world;
    struct plan *plan;
    unsigned election;
    struct draw draw;
};

static struct election_plan *plan_of(const struct changes *changes) {
    return &changes->plan->elections.of[changes->election];
}

static void reload(const struct changes *changes, struct process *process) {
    const uint32_t quorum = plan_of(changes)->quorum;
    if (!process_can_call(process) || process->is_leaving) {
        return; /* its next start has the new settings */
    }
    if (changes->election != PLAIN) {
        elections_reload(process, changes->election);
        return;
    }
    const bool votes = process->machine->plan->is_candidate;
    trace(changes->world, TOPIC_LEADER, process, "reloads as %s, with the quorum %" PRIu32,
          votes ? "a voter" : "no voter", quorum);
    (void)!(votes ? vote_in(process->node, ELECTION, quorum) : selkie_node_leave_election(process->node, ELECTION));
    process_after_call(process);
}

static struct machine *draw_machine(struct changes *changes) {
    return &changes->world->machines[draw_below(&changes->draw, changes->plan->machine_count)];
}

/* The data of a process can be too full for the plain election, so it becomes a voter by a restart. */
static void set_voter(struct changes *changes, struct machine *machine, bool votes) {
    struct election_plan *election = plan_of(changes);
    const uint64_t voters = votes ? election->voters | bit(machine->index) : election->voters & ~bit(machine->index);
    if (voters == election->voters || !process_can_call(machine->process) || machine->process->is_leaving) {
        return;
    }
    const bool restarts = votes && changes->election == PLAIN;
    if (restarts && !faults_can_end_process(changes->world)) {
        return;
    }
    election->voters = voters;
    if (changes->election == PLAIN) {
        changes->plan->machines[machine->index].is_candidate = votes;
    } else if (votes) {
        leases_set(changes->world, changes->election, machine, leases_longest(changes->world, changes->election));
    }
    if (restarts) {
        restart(changes->world, &changes->draw, machine->process, true);
    } else {
        reload(changes, machine->process);
    }
    count_situation(changes->world, votes ? VOTER_ADDED_IN_SPLIT : VOTER_RETIRED_IN_SPLIT);
}

/* The other voters get the new quorum when they restart. */
static void edit_quorum(struct changes *changes, unsigned voters_percent) {
    const uint32_t quorum = 1 + draw_below(&changes->draw, count_of(plan_of(changes)->voters) / 2 + 1);
    plan_of(changes)->quorum = quorum;
    if (changes->election == PLAIN) {
        changes->plan->quorum = quorum;
    }
    FOR_EACH_PROCESS(changes->world, process) {
        if (draw_chance(&changes->draw, voters_percent)) {
            reload(changes, process);
        }
    }
}

static void make_any_change(struct changes *changes) {
    struct machine *machine = draw_machine(changes);
    const uint32_t percentile = draw_below(&changes->draw, 100);
    if (percentile < 25) {
        set_voter(changes, machine, true);
    } else if (percentile < 45) {
        set_voter(changes, machine, false);
    } else if (percentile < 60) {
        set_voter(changes, machine, false);
        set_voter(changes, draw_machine(changes), true);
    } else if (percentile < 80) {
        edit_quorum(changes, DRAW_ONE_OF(&changes->draw, 30, 100));
    } else if (machine->process != NULL) {
        restart(changes->world, &changes->draw, machine->process, draw_chance(&changes->draw, 50));
    }
}

static void change_in_split(struct changes *changes) {
    struct world *world = changes->world;
    (void)split_network(world, &changes->draw, world->leaders.of[changes->election].latest);
    for (unsigned left = 1 + draw_below(&changes->draw, CHANGES_MAX); left > 0; left--) {
        make_any_change(changes);
        const uint64_t longest_us = DRAW_ONE_OF(&changes->draw, SELKIE_MS(20), SELKIE_S(1), ELECTION_US);
        world_run_until(world, world->now_us + draw_between(&changes->draw, 0, longest_us));
    }
    world_run_until(world, world->now_us + draw_between(&changes->draw, 0, DETECTION_US + ELECTION_US));
    network_end_cuts(world);
}

void voter_splits_change_voters(struct world *world, struct plan *plan, unsigned election) {
    struct changes changes = {world, plan, election, draw_stream(plan->seed, STREAM_VOTER_CHANGES)};
    const bool has_leader = world->leaders.of[election].latest != NULL;
    if (!draw_chance(&changes.draw, RUNS_PERCENT) || !has_leader || plan->ageing.is_on || !world->is_settled) {
        return;
    }
    leader_forget_handover(world);
    leader_begin_voter_changes(world, election);
    world->phase = PHASE_FAULTS;
    for (unsigned split = 0; split < SPLITS; split++) {
        change_in_split(&changes);
        world_run_until(world, world->now_us + draw_between(&changes.draw, 0, ELECTION_US));
    }
    edit_quorum(&changes, 100);
    (void)run_recovery(world);
}
