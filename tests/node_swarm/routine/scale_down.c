/* Lets members write and leave together; scale_down.h states the invariant. */
#include "scale_down.h"

#include "node_swarm/world.h"

#define LEAVE_TIMEOUT_US SELKIE_S(5)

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
static const struct machine *draw_machine_with_store(struct world *world) {
    for (;;) {
        const struct machine *machine = &world->machines[draw_below(&world->fault_draw, world->plan->machine_count)];
        if (machine->plan->kv_size != 0) {
            return machine;
        }
    }
}

static void check_last_writes(struct process *process, uint64_t since_us) {
    struct world *world = process->world;
    for (unsigned key = 0; key < SCALE_DOWN_KEYS; key++) {
        const unsigned last = world->kv.keys[key].count;
        const struct kv_write *write = kv_write_of(world, key, last);
        if (write->at_us < since_us) {
            continue;
        }
        count_check(world, KV_LAST_WRITES);
        if (!kv_entries_has(process, key, last)) {
            violate(world, KV_LAST_WRITES, kv_about(key), "%s lacks the write to k/%03u that %s made at %.3f s",
                    process->name, key, write->process->name, seconds(write->at_us));
        }
    }
}

void scale_down_run(struct world *world, struct plan *plan) {
    if (kv_first_process_with_store(world) == NULL) {
        return;
    }
    struct draw *draw = &world->fault_draw;
    const struct machine *survivor = draw_machine_with_store(world);
    const uint64_t began_us = world->now_us;
    const uint64_t until_us = began_us + SELKIE_MS(DRAW_ONE_OF(draw, 0, 5, 30, 30, 200, 500, 2000));
    const unsigned leaving_percent = DRAW_ONE_OF(draw, 40, 80, 100);
    FOR_EACH_PROCESS(world, process) {
        if (process->machine != survivor && draw_chance(draw, leaving_percent)) {
            schedule_departure(world, process->machine, began_us, until_us);
        }
    }
    add_newcomers(world, plan, *survivor->plan, until_us);
    world_run_until(world, until_us + LEAVE_TIMEOUT_US);
    if (!run_until_settled(world)) {
        return;
    }
    FOR_EACH_PROCESS(world, process) {
        if (process->kv.keys != NULL) {
            check_last_writes(process, began_us);
        }
    }
}
