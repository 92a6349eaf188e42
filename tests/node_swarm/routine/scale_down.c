/* Lets members write and leave together; scale_down.h states the invariant. */
#include "scale_down.h"

#include "node_swarm/world.h"

#define LEAVE_TIMEOUT_US SELKIE_S(5)
#define OUTAGE_MAX_US SELKIE_S(12)

/* action.subject is the key. */
static void write_result(struct world *world, const struct action *action) {
    struct draw *draw = &world->kv.draw;
    struct kv_write write = {.is_delete = draw_chance(draw, 20)};
    if (!write.is_delete) {
        write.size = 1 + draw_below(draw, world->plan->kv.max_value_size);
    }
    kv_write_shared(action->machine->process, action->subject, write);
    process_after_call(action->machine->process);
}

static void leave_for_good(struct world *world, const struct action *action) {
    struct machine *machine = action->machine;
    trace(world, TOPIC_FAULTS, machine->process, "leaves for good");
    machine->stays_off = machine->is_lost = true;
    machine->kv_disk.lost_us = world->now_us;
    process_leave(machine->process, LEAVE_TIMEOUT_US);
}

/* A member that has not written leaves soonest, and may take the writes of its neighbours with it. */
static void schedule_departure(struct world *world, struct machine *machine, uint64_t from_us, uint64_t until_us) {
    struct draw *draw = &world->fault_draw;
    const uint64_t leave_us = draw_between(draw, from_us, until_us);
    const unsigned write_count = draw_below(draw, SCALE_DOWN_KEYS_PER_MACHINE + 1);
    for (unsigned i = 0; i < write_count; i++) {
        const uint64_t write_us = draw_chance(draw, 60) ? leave_us : draw_between(draw, from_us, leave_us);
        const unsigned key = machine->index * SCALE_DOWN_KEYS_PER_MACHINE + i;
        world_schedule(world, write_us, (struct action){.run = write_result, .machine = machine, .subject = key});
    }
    world_schedule(world, leave_us, (struct action){.run = leave_for_good, .machine = machine});
}

static void add_newcomers(struct world *world, struct plan *plan, struct machine_plan like, uint64_t until_us) {
    struct draw *draw = &world->fault_draw;
    const unsigned count = DRAW_ONE_OF(draw, 0, 0, 1, 3, 6);
    like.is_candidate = false; /* more voters would need a larger quorum */
    for (unsigned i = 0; i < count && plan->machine_count < MACHINES_MAX; i++) {
        const uint64_t start_us = draw_between(draw, world->now_us, until_us);
        struct machine *machine = world_add_machine(world, plan, &like, start_us);
        if (draw_chance(draw, 50)) {
            schedule_departure(world, machine, start_us, until_us);
        }
    }
}

/* Some process must have a store. */
static struct machine *draw_machine_with_store(struct world *world) {
    for (;;) {
        struct machine *machine = &world->machines[draw_below(&world->fault_draw, world->plan->machine_count)];
        if (machine->plan->kv_size != 0) {
            return machine;
        }
    }
}

/* The cut begins before the first leave or among the leaves. The longest cuts make members fail. */
static void cut_off_survivor(struct world *world, const struct action *action) {
    struct draw *draw = &world->fault_draw;
    const struct fault fault = {world, draw, action->machine, action->machine->process, action->number};
    const uint64_t all = bit(MACHINES_MAX) - 1;
    uint64_t side = bit(action->machine->index);
    if (draw_chance(draw, 50)) {
        const uint64_t half = draw_between(draw, 0, all);
        side |= half & draw_between(draw, 0, all); /* about a quarter of the machines */
    }
    const unsigned percentile = draw_below(draw, 100);
    if (percentile < 85) {
        fault_impair(&fault, all & ~side, side, LINK_CUT, 1);
    }
    if (percentile >= 15) {
        fault_impair(&fault, side, all & ~side, LINK_CUT, 1);
    }
}

/* Schedules an outage, and returns when it ends. */
static uint64_t schedule_outage(struct world *world, struct machine *survivor, uint64_t from_us, uint64_t until_us) {
    struct draw *draw = &world->fault_draw;
    const uint64_t start_us = draw_between(draw, world->now_us, draw_chance(draw, 70) ? from_us : until_us);
    const uint64_t end_us = larger(start_us, from_us) + draw_between(draw, SELKIE_MS(200), OUTAGE_MAX_US / 2);
    world_schedule(world, start_us, (struct action){.run = cut_off_survivor, .machine = survivor, .number = end_us});
    return end_us;
}

void scale_down_on_left(struct process *process) {
    struct world *world = process->world;
    if (!process->has_warned_of_writes || !world->plan->is_routine) {
        return;
    }
    if (!process->machine->plan->has_store_file && selkie_node_undelivered(process->node) == 0) {
        violate(world, KV_SILENT_LOSS, NO_SUBJECTS, "%s has warned, but says that all was delivered", process->name);
    }
    for (unsigned key = 0; key < SCALE_DOWN_KEYS; key++) {
        const unsigned last = world->kv.keys[key].count;
        if (last != KV_NO_WRITE && kv_entries_has(process, key, last)) {
            kv_write_of(world, key, last)->is_reported = true;
        }
    }
}

static void check_last_writes(struct process *process, uint64_t since_us, bool had_outage) {
    struct world *world = process->world;
    const enum invariant invariant = had_outage ? KV_SILENT_LOSS : KV_LAST_WRITES;
    for (unsigned key = 0; key < SCALE_DOWN_KEYS; key++) {
        const unsigned last = world->kv.keys[key].count;
        const struct kv_write *write = kv_write_of(world, key, last);
        if (write->at_us < since_us) {
            continue;
        }
        count_check(world, invariant);
        const bool is_excused = had_outage && write->is_reported;
        if (!is_excused && !kv_entries_has(process, key, last)) {
            violate(world, invariant, kv_about(key), "%s lacks the write to k/%03u that %s made at %.3f s",
                    process->name, key, write->process->name, seconds(write->at_us));
        }
    }
}

void scale_down_run(struct world *world, struct plan *plan) {
    if (kv_first_process_with_store(world) == NULL) {
        return;
    }
    struct draw *draw = &world->fault_draw;
    struct machine *survivor = draw_machine_with_store(world);
    const bool has_outage = draw_chance(draw, 50);
    uint64_t began_us = world->now_us, spread_us = SELKIE_MS(DRAW_ONE_OF(draw, 0, 5, 30, 30, 200, 500, 2000));
    if (has_outage) {
        began_us += DRAW_ONE_OF(draw, 0, 0, SELKIE_S(1), OUTAGE_MAX_US / 2);
        spread_us *= DRAW_ONE_OF(draw, 1, 3); /* so that a member leaves after it has taken over writes */
    }
    const uint64_t until_us = began_us + spread_us;
    uint64_t end_us = until_us + LEAVE_TIMEOUT_US;
    if (has_outage) {
        end_us = larger(end_us, schedule_outage(world, survivor, began_us, until_us));
        world->phase = PHASE_FAULTS;
        plan->faults_from_us = world->now_us;
        plan->faults_until_us = end_us;
    }
    const unsigned leaving_percent = DRAW_ONE_OF(draw, 40, 80, 100);
    FOR_EACH_PROCESS(world, process) {
        if (process->machine != survivor && draw_chance(draw, leaving_percent)) {
            schedule_departure(world, process->machine, began_us, until_us);
        }
    }
    add_newcomers(world, plan, *survivor->plan, until_us);
    world_run_until(world, end_us);
    if (!(has_outage ? run_recovery(world) : run_until_settled(world))) {
        return;
    }
    FOR_EACH_PROCESS(world, process) {
        if (process->kv.keys != NULL) {
            check_last_writes(process, began_us, has_outage);
        }
    }
}
