/* Changes the voters of an election, and then cuts off its leader. */
#include "procedures.h"

#include "node_swarm/world.h"

#define SHRINK_WAIT_US SELKIE_S(4) /* and any longer lease */
#define CUT_MAX_US SELKIE_S(1000)  /* longer than a round, which ends its cuts itself */

enum { ROUNDS = 3 };

struct procedure {
    struct world *world;
    struct draw *draw;
    unsigned election;
    struct election_plan *plan;
};

static void wait_for(const struct procedure *procedure, uint64_t duration_us) {
    world_run_until(procedure->world, procedure->world->now_us + duration_us);
}

static void wait_up_to(const struct procedure *procedure, uint64_t longest_us) {
    wait_for(procedure, draw_between(procedure->draw, 0, longest_us));
}

static unsigned count_voters(const struct procedure *procedure) {
    return (unsigned)__builtin_popcountll(procedure->plan->voters);
}

static struct machine *latest_leader(const struct procedure *procedure) {
    return procedure->world->leaders.of[procedure->election].latest->machine;
}

static struct machine *draw_machine_of(const struct procedure *procedure, uint64_t machines) {
    unsigned index;
    do {
        index = draw_below(procedure->draw, procedure->world->plan->machine_count);
    } while ((machines & bit(index)) == 0);
    return &procedure->world->machines[index];
}

/* ---- Steps ---- */

static void restart(const struct procedure *procedure, struct machine *machine) {
    struct world *world = procedure->world;
    const struct fault fault = {
        .world = world, .draw = procedure->draw, .machine = machine, .process = machine->process};
    if (!fault_end_process(&fault, "is restarted", true)) {
        return; /* the run has no processes left */
    }
    const uint64_t start_us = world->now_us + draw_between(procedure->draw, SELKIE_MS(1), SELKIE_MS(200));
    process_start_at(world, machine, start_us);
    world_run_until(world, start_us);
}

static void set_quorum(const struct procedure *procedure, uint32_t quorum) {
    procedure->plan->quorum = quorum;
    FOR_EACH_PROCESS(procedure->world, process) {
        elections_reload(process, procedure->election);
        wait_up_to(procedure, SELKIE_MS(100));
    }
}

static void set_all_leases(const struct procedure *procedure, uint64_t lease_us) {
    FOR_EACH_PROCESS(procedure->world, process) {
        leases_set(procedure->world, procedure->election, process->machine, lease_us);
        elections_reload(process, procedure->election);
    }
}

/* The new voter is a new process, or a member that has run for long and may have been a voter before. */
static void add_voter(const struct procedure *procedure) {
    struct machine *machine = draw_machine_of(procedure, ~procedure->plan->voters);
    leases_set(procedure->world, procedure->election, machine, leases_longest(procedure->world, procedure->election));
    procedure->plan->voters |= bit(machine->index);
    if (draw_chance(procedure->draw, 30)) {
        restart(procedure, machine);
    }
    elections_reload(machine->process, procedure->election);
}

static const struct process *remove_voter(const struct procedure *procedure) {
    struct machine *machine = draw_machine_of(procedure, procedure->plan->voters);
    procedure->plan->voters &= ~bit(machine->index);
    elections_reload(machine->process, procedure->election);
    return machine->process;
}

/* ---- The procedures ---- */

static void grow(const struct procedure *procedure) {
    set_quorum(procedure, procedure->plan->quorum + 1);
    add_voter(procedure);
    add_voter(procedure);
    count_situation(procedure->world, VOTERS_ADDED);
}

static void shrink(const struct procedure *procedure) {
    (void)remove_voter(procedure);
    (void)remove_voter(procedure);
    wait_for(procedure, SHRINK_WAIT_US + leases_longest(procedure->world, procedure->election));
    set_quorum(procedure, procedure->plan->quorum - 1);
    count_situation(procedure->world, VOTERS_REMOVED);
}

/* `selkie leave` returns when a leader has stopped its work. */
static void replace(const struct procedure *procedure) {
    if (remove_voter(procedure)->leader.of[procedure->election].notified.is_self) {
        wait_for(procedure, procedure->plan->stop_within_us);
    }
    add_voter(procedure);
    count_situation(procedure->world, VOTER_REPLACED);
}

static void lower_lease(const struct procedure *procedure) {
    set_all_leases(procedure, 0);
    if (draw_chance(procedure->draw, 50)) { /* only then may the voters restart with the short lease */
        wait_for(procedure, leases_longest(procedure->world, procedure->election));
    }
}

static void run_any_procedure(const struct procedure *procedure) {
    const unsigned voters = count_voters(procedure);
    const bool can_grow = voters + 2 <= procedure->world->plan->machine_count;
    const uint32_t percentile = draw_below(procedure->draw, 100);
    if (percentile < 15) {
        lower_lease(procedure);
    } else if (percentile < 55 && voters > 1) {
        replace(procedure);
    } else if (can_grow) {
        grow(procedure);
    } else {
        shrink(procedure);
    }
}

/* ---- The faults around them ---- */

static void cut_leader_from(const struct procedure *procedure, uint64_t machines) {
    const struct fault fault = {.world = procedure->world, .until_us = procedure->world->now_us + CUT_MAX_US};
    const uint64_t leader = bit(latest_leader(procedure)->index);
    fault_impair(&fault, leader, machines, LINK_CUT, 1);
    fault_impair(&fault, machines, leader, LINK_CUT, 1);
}

/* Leaves the leader a bare quorum, and waits until the other voters are free. */
static void break_links(const struct procedure *procedure) {
    uint64_t reachable = procedure->plan->voters & ~bit(latest_leader(procedure)->index);
    for (unsigned left = count_voters(procedure); left > procedure->plan->quorum; left--) {
        const uint64_t voter = bit(draw_machine_of(procedure, reachable)->index);
        cut_leader_from(procedure, voter);
        reachable &= ~voter;
    }
    wait_for(procedure, procedure->world->plan->longest_lease_us);
}

static void cut_off_leader(const struct procedure *procedure) {
    struct world *world = procedure->world;
    const uint64_t others = (bit(world->plan->machine_count) - 1) & ~bit(latest_leader(procedure)->index);
    const unsigned restart_percent = DRAW_ONE_OF(procedure->draw, 0, 0, 50, 100);
    cut_leader_from(procedure, others);
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        if ((others & procedure->plan->voters & bit(i)) != 0 && draw_chance(procedure->draw, restart_percent)) {
            restart(procedure, &world->machines[i]);
        }
    }
    wait_for(procedure, world->plan->longest_lease_us + SELKIE_S(5));
}

static void run_round(const struct procedure *procedure) {
    if (draw_chance(procedure->draw, 70)) {
        set_all_leases(procedure, procedure->world->plan->longest_lease_us);
        wait_up_to(procedure, SELKIE_S(2));
    }
    if (draw_chance(procedure->draw, 60)) {
        break_links(procedure);
    }
    run_any_procedure(procedure);
    wait_up_to(procedure, SELKIE_S(4));
    cut_off_leader(procedure);
    network_end_cuts(procedure->world);
}

void procedures_run(struct world *world, struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_PROCEDURES);
    const unsigned election = PLAIN + 1;
    const struct procedure procedure = {world, &draw, election, &plan->elections.of[election]};
    leader_forget_handover(world);
    for (unsigned round = 0; round < ROUNDS; round++) {
        world->phase = PHASE_FAULTS;
        run_round(&procedure);
        if (!run_recovery(world)) {
            return;
        }
    }
}
