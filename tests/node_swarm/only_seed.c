#include "only_seed.h"

#include "world.h"

#define LEAVE_TIMEOUT_US SELKIE_S(3)
#define RETRY_MAX_US SELKIE_S(9) /* between two requests to a seed */

enum { RUNS_PERCENT = 15 };

static void cut_power(struct world *world, struct draw *draw, struct machine *seed) {
    trace(world, TOPIC_FAULTS, NULL, "%s becomes the only seed", seed->name);
    FOR_EACH_PROCESS(world, process) {
        struct machine *machine = process->machine;
        const struct fault fault = {.world = world, .draw = draw, .machine = machine, .process = process};
        const uint64_t from_us = world->now_us + (machine == seed ? SELKIE_S(20) : 0);
        machine->only_seed = network_inet(world, seed->address);
        if (fault_end_process(&fault, "loses power", false)) {
            process_start_at(world, machine, from_us + draw_between(draw, SELKIE_MS(1), SELKIE_S(2)));
        }
    }
}

static void reinstall(struct world *world, struct draw *draw, struct machine *seed) {
    trace(world, TOPIC_FAULTS, seed->process, "leaves, and is reinstalled");
    seed->stays_off = true;
    process_leave(seed->process, LEAVE_TIMEOUT_US);
    world_run_until(world, world->now_us + 2 * LEAVE_TIMEOUT_US);
    if (seed->process != NULL) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "the leave of %s does not finish", seed->name);
        return;
    }
    seed->snapshot.size = 0;
    world->leaders.snapshot_was_wrong = true;
    process_start_at(world, seed, world->now_us + draw_between(draw, 0, RETRY_MAX_US));
    count_situation(world, ONLY_SEED_REINSTALLED);
}

void only_seed_run(struct world *world) {
    struct draw draw = draw_stream(world->plan->seed, STREAM_ONLY_SEED);
    if (!draw_chance(&draw, RUNS_PERCENT) || !faults_can_end_process(world)) {
        return;
    }
    struct machine *seed = world_next_process(world, 0)->machine;
    world->phase = PHASE_RECOVERY;
    leader_forget_handover(world);
    cut_power(world, &draw, seed);
    if (!run_recovery(world)) {
        return;
    }
    reinstall(world, &draw, seed);
    (void)run_until_settled(world);
}
