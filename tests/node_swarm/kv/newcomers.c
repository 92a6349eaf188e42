/* The plan and the stories of a run with --newcomers. */
#include "newcomers.h"

#include "node_swarm/world.h"

#define READ_TIMEOUT_US SELKIE_S(20) /* of an agent that is not synced */
#define SCRIPTS_US SELKIE_S(25)      /* all start scripts have ended by then */
#define SCRIPT_STEP_US SELKIE_MS(100)
#define LEAVE_TIMEOUT_US SELKIE_S(1)
#define WAIT_US SELKIE_S(6)

enum { SETTING_KEY, CONFIRMED_KEY, KEY_COUNT_OF_PLAN };
enum { NEWCOMERS_MAX = 3, CHAIN_MAX = 5, FIXED_SEEDS = 2 };

void newcomers_adapt_plan(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_NEWCOMERS);
    const bool have_files = draw_chance(&draw, 70);
    plan->machine_count = DRAW_ONE_OF(&draw, 3, 3, 3, 4, 5, MACHINES_MAX - NEWCOMERS_MAX);
    plan->seed_count = draw_chance(&draw, 60) ? FIXED_SEEDS : 0;
    for (unsigned i = 0; i < plan->machine_count; i++) {
        plan->machines[i] = (struct machine_plan){.role = ROLE_AGENT,
                                                  .kv_size = SELKIE_KV_SIZE_DEFAULT,
                                                  .has_store_file = have_files,
                                                  .has_wall_clock = true};
    }
    plan->kv = (struct kv_plan){.key_count = KEY_COUNT_OF_PLAN, .max_value_size = 16};
    plan->sends_from_callbacks = false;
    plan->fault_kinds = 0;
    plan->faults_from_us = plan->faults_until_us = 0;
}

/* ---- Steps ---- */

static void run_for(struct world *world, uint64_t duration_us) {
    world_run_until(world, world->now_us + duration_us);
}

/* Returns the number of the write. */
static unsigned write_key(struct process *process, unsigned key) {
    kv_write_shared(process, key, (struct kv_write){.size = 8});
    process_after_call(process);
    return process->kv.keys[key].own;
}

static void cut_off(struct world *world, uint64_t machines) {
    trace(world, TOPIC_FAULTS, NULL, "a partition begins");
    for (unsigned from = 0; from < MACHINES_MAX; from++) {
        for (unsigned to = 0; to < MACHINES_MAX; to++) {
            if (((machines & bit(from)) != 0) != ((machines & bit(to)) != 0)) {
                world->network.links[from][to][LINK_CUT] = (struct impairment){.until_us = NEVER, .amount = 100};
            }
        }
    }
}

static void erase_machine(struct world *world, struct machine *machine) {
    trace(world, TOPIC_FAULTS, NULL, "%s is lost with its disk", machine->name);
    if (machine->process != NULL) {
        process_end(machine->process);
    }
    machine->snapshot.size = 0;
    world->leaders.snapshot_was_wrong = true;
    kv_disk_truncate(world, machine, 0);
}

/* Returns false while the script still waits for its read. */
static bool run_start_script(struct process *process) {
    const struct selkie_kv_status status = kv_status(process);
    struct selkie_kv_entry entry;
    if (!status.is_synced && process->world->now_us < process->kv.created_us + READ_TIMEOUT_US) {
        return false;
    }
    count_check(process->world, KV_NO_DEFAULT);
    const bool has_read = status.is_synced && selkie_node_kv_get(process->node, "k/000", &entry);
    if (!has_read && !status.waits_for_seeds) {
        (void)write_key(process, SETTING_KEY);
    }
    return true;
}

static void run_start_scripts(struct world *world, uint64_t machines) {
    for (const uint64_t until_us = world->now_us + SCRIPTS_US; world->now_us < until_us;) {
        run_for(world, SCRIPT_STEP_US);
        FOR_EACH_PROCESS(world, process) {
            if ((machines & bit(process->machine->index)) != 0 && run_start_script(process)) {
                machines &= ~bit(process->machine->index);
            }
        }
    }
}

static void expect_everywhere(struct world *world, enum invariant invariant, unsigned key, unsigned write) {
    FOR_EACH_PROCESS(world, process) {
        kv_observe_all(process);
        if (process->kv.keys[key].shown != write) {
            violate(world, invariant, kv_about(key), "%s shows write %u of k/%03u instead of write %u", process->name,
                    process->kv.keys[key].shown, key, write);
        }
    }
}

/* ---- Stories. They return false if the cluster does not settle. ---- */

/* Ends the partition. */
static bool confirm_and_lose_writer(struct world *world, struct machine *machine) {
    const unsigned write = write_key(machine->process, CONFIRMED_KEY);
    kv_wait(machine->process, 0, false);
    process_after_call(machine->process);
    run_for(world, WAIT_US);
    erase_machine(world, machine);
    network_end_cuts(world);
    process_start_at(world, machine, world->now_us + draw_between(&world->fault_draw, 0, SELKIE_S(10)));
    if (!run_recovery(world)) {
        return false;
    }
    if (kv_write_of(world, CONFIRMED_KEY, write)->is_confirmed) {
        count_check(world, KV_MACHINE_LOSS);
        expect_everywhere(world, KV_MACHINE_LOSS, CONFIRMED_KEY, write);
    }
    return true;
}

static bool start_newcomers_behind_cut(struct world *world, struct plan *plan) {
    struct draw *draw = &world->fault_draw;
    const unsigned first = plan->machine_count;
    const bool is_long_chain =
        plan->seed_count == FIXED_SEEDS && first + CHAIN_MAX <= MACHINES_MAX && draw_chance(draw, 40);
    const unsigned count = is_long_chain ? CHAIN_MAX : (unsigned)draw_between(draw, 1, NEWCOMERS_MAX);
    const uint64_t newcomers = bit(first + count) - bit(first);
    cut_off(world, newcomers);
    for (unsigned i = 0; i < count; i++) {
        const uint64_t start_us = world->now_us + draw_between(draw, 1, SELKIE_S(3));
        struct machine *machine = world_add_machine(world, plan, &plan->machines[0], start_us);
        if (i > 0 && (is_long_chain || draw_chance(draw, 50))) { /* its seed answers, but waits itself */
            machine->only_seed = network_inet(world, world->machines[first + i - 1].address);
        }
    }
    run_start_scripts(world, newcomers);
    if (draw_chance(draw, 50)) { /* the loss of the only newcomer would also erase its default */
        network_end_cuts(world);
        return run_recovery(world);
    }
    return confirm_and_lose_writer(world, &world->machines[first + count - 1]);
}

static bool cut_off_writer(struct world *world) {
    struct draw *draw = &world->fault_draw;
    const unsigned writer = draw_below(draw, world->plan->machine_count);
    cut_off(world, bit(writer) | bit(draw_chance(draw, 30) ? draw_below(draw, world->plan->machine_count) : writer));
    run_for(world, draw_between(draw, 0, SELKIE_S(60)));
    return confirm_and_lose_writer(world, &world->machines[writer]);
}

static bool rebuild_seeds(struct world *world) {
    struct draw *draw = &world->fault_draw;
    const bool do_leave = draw_chance(draw, 50);
    for (unsigned i = 0; do_leave && i < FIXED_SEEDS; i++) {
        world->machines[i].stays_off = true;
        process_leave(world->machines[i].process, LEAVE_TIMEOUT_US);
    }
    run_for(world, 2 * LEAVE_TIMEOUT_US);
    for (unsigned i = 0; i < FIXED_SEEDS; i++) {
        erase_machine(world, &world->machines[i]);
    }
    run_for(world, draw_between(draw, 0, SELKIE_S(DRAW_ONE_OF(draw, 5, 120, 120))));
    for (unsigned i = 0; i < FIXED_SEEDS; i++) {
        process_start_at(world, &world->machines[i], world->now_us + draw_between(draw, 1, SELKIE_S(1)));
    }
    run_start_scripts(world, bit(FIXED_SEEDS) - 1);
    return run_recovery(world);
}

/* ---- A run ---- */

void newcomers_run(struct world *world, struct plan *plan) {
    if (!run_recovery(world)) {
        return;
    }
    const unsigned setting = write_key(world_next_process(world, 0), SETTING_KEY);
    if (!run_until_settled(world)) {
        return;
    }
    world->phase = PHASE_FAULTS;
    if (plan->seed_count == FIXED_SEEDS && !rebuild_seeds(world)) {
        return;
    }
    world->phase = PHASE_FAULTS;
    if (!cut_off_writer(world)) {
        return;
    }
    world->phase = PHASE_FAULTS;
    if (start_newcomers_behind_cut(world, plan)) {
        expect_everywhere(world, KV_NO_DEFAULT, SETTING_KEY, setting);
    }
}
