/* The plan and the events of a run with --churn. */
#include "churn.h"

#include "world.h"

#define LEAVE_TIMEOUT_US SELKIE_S(1)

/* The first machines are observers, whose processes run throughout. The last ones are off at first. */
enum { MACHINES = 8, OBSERVERS = 2, SPARES = 3, ROUNDS = 3, EVENTS_PER_ROUND = 4 };
enum { LOOP_RUNS = 12, STARTS_OF_OTHER_EVENTS = 2 * ROUNDS * EVENTS_PER_ROUND };

void churn_adapt_plan(struct plan *plan) {
    plan->machine_count = MACHINES;
    for (unsigned i = 0; i < MACHINES; i++) {
        plan->machines[i] = (struct machine_plan){.role = ROLE_OBSERVER, .wants_moves = i == 1};
    }
    plan->fault_kinds = 0;
    plan->faults_from_us = plan->faults_until_us = 0;
    if (plan->credentials.is_on) { /* names move between machines, so all share the certificate of a group */
        plan->credentials = (struct credentials_plan){
            .is_on = true, .keeps_key = plan->credentials.starts_with_key, .group = bit(MACHINES) - 1};
    }
}

/* ---- Steps ---- */

static uint64_t draw_gap_us(struct world *world) {
    return SELKIE_MS(DRAW_ONE_OF(&world->fault_draw, 0, 5, 100, 400, 1500, 4000, 12000, 40000));
}

static void run_for(struct world *world, uint64_t duration_us) {
    world_run_until(world, world->now_us + duration_us);
}

/* Returns a machine that is no observer, or NULL. */
static struct machine *draw_machine(struct world *world, bool is_running) {
    const unsigned count = MACHINES - OBSERVERS;
    const unsigned first = draw_below(&world->fault_draw, count);
    for (unsigned i = 0; i < count; i++) {
        struct machine *machine = &world->machines[OBSERVERS + (first + i) % count];
        if ((machine->process != NULL) == is_running) {
            return machine;
        }
    }
    return NULL;
}

static unsigned unused_alias(const struct world *world) {
    return MACHINES + world->process_count;
}

static void crash_member(struct world *world, struct machine *machine) {
    machine->is_lost = true; /* so that the cluster can settle without it */
    if (machine->process != NULL) {
        trace(world, TOPIC_FAULTS, machine->process, "crashes");
        machine->refuses_datagrams = draw_chance(&world->fault_draw, 50);
        process_end(machine->process);
    }
}

static void stop_member(struct world *world, struct machine *machine) {
    if (draw_chance(&world->fault_draw, 50)) {
        trace(world, TOPIC_FAULTS, machine->process, "leaves");
        process_leave(machine->process, LEAVE_TIMEOUT_US);
        run_for(world, LEAVE_TIMEOUT_US);
    }
    crash_member(world, machine);
}

/* Ends the machine's process, if it has one. A snapshot belongs to its member, and not to the address. */
static void start_member(struct world *world, struct machine *machine, unsigned alias) {
    crash_member(world, machine);
    if (alias != machine->alias || draw_chance(&world->fault_draw, 50)) {
        machine->snapshot.size = 0;
    }
    machine->alias = alias;
    machine->is_lost = false;
    trace(world, TOPIC_FAULTS, NULL, "%s gets the name n%u", machine->name, alias);
    process_start_at(world, machine, world->now_us + SELKIE_MS(1)); /* generations count milliseconds */
    run_for(world, SELKIE_MS(1));
}

/* ---- Events. Each gets a machine whose process runs ---- */

static void restart_quickly(struct world *world, struct machine *machine) {
    crash_member(world, machine);
    run_for(world, SELKIE_MS(DRAW_ONE_OF(&world->fault_draw, 0, 100, 200)));
    start_member(world, machine, machine->alias);
}

/* The run ends when others may know of it, but do not have its data yet. */
static void run_briefly(struct world *world, struct machine *machine) {
    const uint64_t latency_us = world->plan->latency_us;
    const uint64_t handshake_us = world->plan->credentials.is_on ? 2 * latency_us : 0;
    start_member(world, machine, machine->alias);
    run_for(world, handshake_us + draw_between(&world->fault_draw, 0, 6 * latency_us));
    crash_member(world, machine);
}

static void crash_twice(struct world *world, struct machine *machine) {
    run_briefly(world, machine);
    run_for(world, draw_gap_us(world));
    start_member(world, machine, draw_chance(&world->fault_draw, 50) ? machine->alias : unused_alias(world));
}

/* It lasts longer than others wait for data. */
static void crash_in_a_loop(struct world *world, struct machine *machine) {
    const uint64_t interval_us = SELKIE_MS(DRAW_ONE_OF(&world->fault_draw, 1000, 2000, 4000));
    const bool refuses_datagrams = draw_chance(&world->fault_draw, 25); /* which makes the others detect it first */
    if (world->process_count + LOOP_RUNS + STARTS_OF_OTHER_EVENTS > PROCESSES_MAX) {
        return;
    }
    for (unsigned run = 0; run < LOOP_RUNS; run++) {
        run_briefly(world, machine);
        machine->refuses_datagrams = refuses_datagrams;
        run_for(world, interval_us);
    }
    if (draw_chance(&world->fault_draw, 50)) {
        start_member(world, machine, machine->alias);
    }
}

static void replace_before_stop(struct world *world, struct machine *machine) {
    struct machine *spare = draw_machine(world, false);
    if (spare != NULL) {
        start_member(world, spare, machine->alias);
        run_for(world, draw_gap_us(world));
        stop_member(world, machine);
    }
}

static void replace_after_stop(struct world *world, struct machine *machine) {
    struct machine *spare = draw_machine(world, false);
    if (spare != NULL) {
        stop_member(world, machine);
        run_for(world, draw_gap_us(world));
        start_member(world, spare, machine->alias);
    }
}

static void reuse_address(struct world *world, struct machine *machine) {
    crash_member(world, machine);
    run_for(world, draw_gap_us(world));
    start_member(world, machine, unused_alias(world));
}

static void swap_addresses(struct world *world, struct machine *machine) {
    struct machine *other = draw_machine(world, true);
    const unsigned alias = machine->alias;
    start_member(world, machine, other->alias);
    start_member(world, other, alias);
}

static void force_to_leave(struct world *world, struct machine *machine) {
    if (draw_chance(&world->fault_draw, 70)) {
        crash_member(world, machine);
    }
    run_for(world, draw_gap_us(world));
    (void)inject_force_leave(&(struct fault){.world = world, .draw = &world->fault_draw, .machine = machine});
}

static void change_tags(struct world *world, struct machine *machine) {
    if (peers_set_tag_pair(machine->process->node, draw_below(&world->fault_draw, 1000)) != 0) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "%s cannot change its tags", machine->process->name);
    }
    process_after_call(machine->process);
}

/* The fault overlaps the next events. */
static struct fault begin_fault(struct world *world, struct machine *machine) {
    const uint64_t until_us = world->now_us + draw_between(&world->fault_draw, SELKIE_S(1), SELKIE_S(60));
    return (struct fault){world, &world->fault_draw, machine, machine->process, until_us};
}

static void partition_network(struct world *world, struct machine *machine) {
    const struct fault fault = begin_fault(world, machine);
    (void)inject_partition(&fault);
}

static void lose_packets(struct world *world, struct machine *machine) {
    const struct fault fault = begin_fault(world, machine);
    fault_impair(&fault, bit(MACHINES) - 1, bit(MACHINES) - 1, LINK_LOSS, 10);
}

static void fail_allocations_of_observer(struct world *world, struct machine *machine) {
    const struct fault fault = begin_fault(world, &world->machines[machine->index % OBSERVERS]);
    (void)inject_failing_allocations(&fault);
}

static void run_event(struct world *world) {
    static void (*const events[])(struct world *, struct machine *) = {stop_member,
                                                                       restart_quickly,
                                                                       crash_twice,
                                                                       crash_in_a_loop,
                                                                       replace_before_stop,
                                                                       replace_after_stop,
                                                                       reuse_address,
                                                                       swap_addresses,
                                                                       force_to_leave,
                                                                       change_tags,
                                                                       partition_network,
                                                                       lose_packets,
                                                                       fail_allocations_of_observer};
    struct machine *running = draw_machine(world, true);
    struct machine *spare = draw_machine(world, false);
    if (spare != NULL && (running == NULL || draw_chance(&world->fault_draw, 10))) {
        start_member(world, spare, unused_alias(world));
    } else {
        events[draw_below(&world->fault_draw, COUNT_OF(events))](world, running);
    }
}

/* ---- A run ---- */

void churn_run(struct world *world) {
    for (unsigned i = OBSERVERS; i < MACHINES; i++) {
        world->machines[i].alias = i;
        world->machines[i].stays_off = true;
    }
    if (!run_recovery(world)) {
        return;
    }
    for (unsigned i = MACHINES - SPARES; i < MACHINES; i++) {
        stop_member(world, &world->machines[i]);
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        world->phase = PHASE_FAULTS;
        for (unsigned i = 0; i < EVENTS_PER_ROUND; i++) {
            run_event(world);
            run_for(world, draw_gap_us(world));
        }
        network_end_cuts(world);
        if (!run_recovery(world)) {
            return;
        }
    }
    world_skip_until(world, world->now_us + CHURN_DAY_US);
    (void)run_recovery(world);
}
