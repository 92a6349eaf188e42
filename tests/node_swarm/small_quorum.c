#include "small_quorum.h"

#include <inttypes.h>
#include <string.h>

#include "world.h"

#include "common/node_calls.h"

#define CUT_MAX_US SELKIE_S(1000) /* longer than the phase, which ends its cuts itself */
#define DETECTION_US SELKIE_S(12) /* until the other sides have failed */
#define ELECTION_US SELKIE_S(8)   /* for a restart and an election */
#define LEAVE_TIMEOUT_US SELKIE_S(1)
#define STEADY_LATENCY_MAX_US SELKIE_MS(40)

enum { RUNS_PERCENT = 30, SIDES_MAX = 3, RESTARTS_MAX = 4 };

/* ---- The operator ---- */

static bool is_lost(const struct world *world, const struct selkie_node_member *member) {
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        if (world->machines[i].is_lost && strcmp(member->name, world->machines[i].name) == 0) {
            return true;
        }
    }
    return false;
}

static void force_one_lost_machine_to_leave(struct process *process) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    while (selkie_node_next(process->node, &cursor, &member)) {
        if (member.status == SELKIE_MEMBER_FAILED && is_lost(process->world, &member)) {
            trace(process->world, TOPIC_LEADER, process, "declares that %s left", member.name);
            (void)!selkie_node_force_leave(process->node, &member.address);
            process_after_call(process);
            return;
        }
    }
}

void small_quorum_operate(struct world *world) {
    for (unsigned election = 0; election < world->plan->elections.count; election++) {
        FOR_EACH_PROCESS(world, process) {
            const struct leadership *notified = &process->leader.of[election].notified;
            if (notified->term == 0 && process_can_call(process) &&
                election_of(process->node, elections_name(election)).peak_voters != 0) {
                force_one_lost_machine_to_leave(process);
            }
        }
    }
}

/* ---- The phase ---- */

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

void small_quorum_run(struct world *world, struct plan *plan) {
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
