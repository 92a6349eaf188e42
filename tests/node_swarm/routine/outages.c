/* Injects short outages, and compares the cluster with its state before them; outages.h states the invariants. */
#include "outages.h"

#include "node_swarm/workload.h"
#include "node_swarm/world.h"

#define OUTAGE_MAX_US SELKIE_S(1)
#define LEAD_MAX_US SELKIE_S(2) /* before an outage, so that it meets probes and renewals at any point */
#define ROUND_US SELKIE_S(10)   /* enough for a suspicion that the outage has caused to run out */
#define CHECK_EVERY_US SELKIE_MS(20)

/* `selkie run --leader` stops its command when 1.1 s are left of the lease, which it reads every 0.1 s. */
#define LEASE_NEEDED_US SELKIE_MS(1200)

enum { ROUNDS = 2 };

/* What a process had before the outages. */
struct baseline {
    uint64_t leading_terms[ELECTIONS_MAX]; /* 0: it did not lead */
    uint64_t tenures[KEY_COUNT];
    uint64_t failures;
};

static struct baseline read_baseline(struct process *process) {
    struct baseline baseline = {.failures = process->members.failures};
    tenure_check_process(process);
    for (unsigned key = 0; key < KEY_COUNT; key++) {
        baseline.tenures[key] = process->tenure.keys[key].tenure;
    }
    for (unsigned election = 0; election < ELECTIONS_MAX; election++) {
        baseline.leading_terms[election] = process->leader.of[election].leading_term;
    }
    return baseline;
}

/* ---- The invariants ---- */

/* A paused process is checked too, because its supervisor keeps running. */
static void check_lease(const struct process *process, unsigned election, uint64_t term) {
    struct world *world = process->world;
    const char *name = elections_name(election);
    struct selkie_node_election state = {0};
    (void)selkie_node_election(process->node, name, &state);
    count_check(world, OUTAGE_LEASE);
    if (!state.is_self || state.must_stop || state.term != term) {
        violate(world, OUTAGE_LEASE, NO_SUBJECTS, "[%s] the term of %s has ended", name, process->name);
    } else if (state.lease_us <= LEASE_NEEDED_US + CHECK_EVERY_US) { /* it has to last until the next check */
        violate(world, OUTAGE_LEASE, NO_SUBJECTS, "[%s] %s has only %.3f s of its lease left", name, process->name,
                seconds(state.lease_us));
    }
}

static void check_tenure(const struct process *process, unsigned key, uint64_t tenure) {
    count_check(process->world, OUTAGE_TENURES);
    if (process->tenure.keys[key].tenure != tenure) {
        violate(process->world, OUTAGE_TENURES, NO_SUBJECTS, "key %u has a new tenure at %s", key, process->name);
    }
}

static void check_process(const struct process *process, const struct baseline *baseline) {
    count_check(process->world, OUTAGE_MEMBERS);
    if (process->members.failures != baseline->failures) {
        violate(process->world, OUTAGE_MEMBERS, NO_SUBJECTS, "%s considers a member failed", process->name);
    }
    for (unsigned key = 0; key < KEY_COUNT; key++) {
        if (baseline->tenures[key] != 0) {
            check_tenure(process, key, baseline->tenures[key]);
        }
    }
    for (unsigned election = 0; election < ELECTIONS_MAX; election++) {
        if (baseline->leading_terms[election] != 0) {
            check_lease(process, election, baseline->leading_terms[election]);
        }
    }
}

static void run_with_checks(struct world *world, const struct baseline *baselines, uint64_t until_us) {
    while (world->now_us < until_us) {
        world_run_until(world, smaller(world->now_us + CHECK_EVERY_US, until_us));
        FOR_EACH_PROCESS(world, process) {
            check_process(process, &baselines[process->machine->index]);
        }
    }
}

/* ---- The history ---- */

/* action.number is the mean time between two changes. */
static void continue_changes(struct world *world, const struct action *action) {
    struct draw *draw = &world->workload_draw;
    struct process *process = world->machines[draw_below(draw, world->plan->machine_count)].process;
    if (process_can_call(process)) {
        workload_change_data(process);
    }
    const uint64_t next_us = world->now_us + draw_between(draw, 0, 2 * action->number);
    if (next_us < world->plan->faults_until_us) {
        world_schedule(world, next_us, *action);
    }
}

static struct machine *draw_victim(struct world *world) {
    struct draw *draw = &world->fault_draw;
    const struct process *leader = world->leaders.of[draw_below(draw, world->plan->elections.count)].latest;
    if (leader != NULL && draw_chance(draw, 50)) {
        return leader->machine;
    }
    return &world->machines[draw_below(draw, world->plan->machine_count)];
}

static void inject_outage(struct world *world) {
    enum outage { PAUSE, CUT, CUT_OUTGOING, CUT_INCOMING };
    struct draw *draw = &world->fault_draw;
    struct machine *machine = draw_victim(world);
    const uint64_t length_us = draw_chance(draw, 60) ? OUTAGE_MAX_US : draw_between(draw, 1, OUTAGE_MAX_US);
    const struct fault fault = {world, draw, machine, machine->process, world->now_us + length_us};
    const uint64_t victim = bit(machine->index);
    const uint64_t others = (bit(world->plan->machine_count) - 1) & ~victim;
    const enum outage outage = DRAW_ONE_OF(draw, PAUSE, PAUSE, CUT, CUT, CUT_OUTGOING, CUT_INCOMING);
    if (outage == PAUSE) {
        (void)inject_pause(&fault);
    }
    if (outage == CUT || outage == CUT_OUTGOING) {
        fault_impair(&fault, victim, others, LINK_CUT, 1);
    }
    if (outage == CUT || outage == CUT_INCOMING) {
        fault_impair(&fault, others, victim, LINK_CUT, 1);
    }
}

void outages_run(struct world *world, struct plan *plan) {
    struct baseline baselines[MACHINES_MAX] = {0};
    FOR_EACH_PROCESS(world, process) {
        baselines[process->machine->index] = read_baseline(process);
    }
    world->phase = PHASE_FAULTS;
    plan->faults_from_us = world->now_us;
    plan->faults_until_us = world->now_us + ROUNDS * ROUND_US;
    workload_start(world, plan->faults_until_us);
    kv_workload_start(world);
    serving_start(world);
    const uint64_t change_every_us = SELKIE_MS(DRAW_ONE_OF(&world->workload_draw, 100, 250, 1000));
    world_schedule(world, world->now_us, (struct action){.run = continue_changes, .number = change_every_us});
    for (unsigned round = 0; round < ROUNDS; round++) {
        const uint64_t began_us = world->now_us;
        run_with_checks(world, baselines, began_us + draw_between(&world->fault_draw, 0, LEAD_MAX_US));
        inject_outage(world);
        run_with_checks(world, baselines, began_us + ROUND_US);
    }
}
