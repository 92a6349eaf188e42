/* The event loop of the simulation: it runs scheduled actions, and wakes nodes when they asked for it. */
#include "world.h"

#include <stdlib.h>
#include <string.h>

enum { STEPS_AT_ONE_TIME_MAX = 200000 };

uint64_t clock_local_time(const struct clock *clock, uint64_t real_us) {
    return clock->base_us + (real_us - clock->since_us) * clock->rate / CLOCK_RATE_EXACT;
}

uint64_t clock_real_time(const struct clock *clock, uint64_t local_us) {
    if (local_us <= clock->base_us) {
        return clock->since_us;
    }
    uint64_t ahead_us = local_us - clock->base_us;
    if (ahead_us > NEVER / 2 / CLOCK_RATE_EXACT) {
        return NEVER;
    }
    return clock->since_us + (ahead_us * CLOCK_RATE_EXACT + clock->rate - 1) / clock->rate;
}

void snapshot_set(struct snapshot *snapshot, const void *bytes, size_t size) {
    snapshot->size = size;
    if (size > 0) {
        snapshot->bytes = memcpy(must_resize(snapshot->bytes, size), bytes, size);
    }
}

/* ---- The queue of actions ---- */

static bool is_before(const struct action *a, const struct action *b) {
    return a->at_us != b->at_us ? a->at_us < b->at_us : a->sequence < b->sequence;
}

void world_schedule(struct world *world, uint64_t at_us, struct action action) {
    action.at_us = at_us;
    action.sequence = world->next_sequence++;
    world->actions = grow_array(world->actions, world->action_count, &world->action_capacity, sizeof action);
    size_t i = world->action_count++;
    for (; i > 0 && is_before(&action, &world->actions[(i - 1) / 2]); i = (i - 1) / 2) {
        world->actions[i] = world->actions[(i - 1) / 2];
    }
    world->actions[i] = action;
}

static struct action pop_action(struct world *world) {
    struct action *heap = world->actions;
    const struct action first = heap[0], last = heap[--world->action_count];
    size_t i = 0;
    for (size_t child; (child = 2 * i + 1) < world->action_count; i = child) {
        child += child + 1 < world->action_count && is_before(&heap[child + 1], &heap[child]);
        if (!is_before(&heap[child], &last)) {
            break;
        }
        heap[i] = heap[child];
    }
    heap[i] = last;
    return first;
}

/* ---- Running ---- */

struct process *world_next_process(struct world *world, unsigned machine_index) {
    for (; machine_index < world->plan->machine_count; machine_index++) {
        if (world->machines[machine_index].process != NULL) {
            return world->machines[machine_index].process;
        }
    }
    return NULL;
}

/* Actions go before timers of the same time, so a process that resumes first reads the datagrams that waited. Returns
 * false if nothing happens until `end_us`. */
static bool run_step(struct world *world, uint64_t end_us) {
    uint64_t next_us = world->action_count > 0 ? world->actions[0].at_us : NEVER;
    struct process *sleeper = NULL;
    FOR_EACH_PROCESS(world, process) {
        uint64_t wake_us = process_wake_time(process);
        if (wake_us < next_us) {
            next_us = wake_us;
            sleeper = process;
        }
    }
    if (next_us > end_us) {
        return false;
    }
    world->now_us = larger(world->now_us, next_us);
    if (sleeper != NULL) {
        process_wake(sleeper);
    } else {
        const struct action action = pop_action(world);
        action.run(world, &action);
    }
    return true;
}

void world_run_until(struct world *world, uint64_t end_us) {
    unsigned steps_at_this_time = 0;
    for (uint64_t before_us = world->now_us; !world->is_stuck && run_step(world, end_us); before_us = world->now_us) {
        steps_at_this_time = world->now_us == before_us ? steps_at_this_time + 1 : 0;
        if (steps_at_this_time > STEPS_AT_ONE_TIME_MAX) {
            violate(world, NODE_CONTRACT, NO_SUBJECTS, "a node asks to be woken at once, again and again");
            world->is_stuck = true;
        }
    }
    world->now_us = end_us;
}

void world_skip_until(struct world *world, uint64_t end_us) {
    trace(world, TOPIC_FAULTS, NULL, "all processes are paused until %.3f", seconds(end_us));
    FOR_EACH_PROCESS(world, process) {
        process->paused_until_us = larger(process->paused_until_us, end_us);
    }
    world->now_us = end_us;
}

/* ---- Creating and freeing ---- */

struct machine *world_init_machine(struct world *world, unsigned index) {
    const struct plan *plan = world->plan;
    struct machine *machine = &world->machines[index];
    *machine = (struct machine){.index = index, .name = {(char)('a' + index)}, .plan = &plan->machines[index]};
    machine->clock.rate = CLOCK_RATE_EXACT;
    machine->key_count = plan->is_encrypted ? 1 : 0;
    network_assign_address(world, machine);
    if (machine->plan->kv_size != 0) {
        kv_disk_init(world, &machine->kv_disk);
    }
    return machine;
}

struct world *world_new(const struct plan *plan, const struct trace_filter *filter, struct result *result) {
    struct world *world = must_allocate_zeroed(1, sizeof *world);
    world->plan = plan;
    world->result = result;
    world->trace.filter = *filter;
    world->fault_draw = draw_stream(plan->seed, STREAM_FAULTS);
    world->workload_draw = draw_stream(plan->seed, STREAM_WORKLOAD);
    world->host_draw = draw_stream(plan->seed, STREAM_HOSTS);
    world->network.draw = draw_stream(plan->seed, STREAM_NETWORK);
    for (unsigned i = 0; i < plan->machine_count; i++) {
        (void)world_init_machine(world, i);
    }
    kv_history_init(world);
    operator_init(world);
    visitors_init(world);
    load_init(world);
    return world;
}

struct machine *world_add_machine(struct world *world, struct plan *plan, const struct machine_plan *like,
                                  uint64_t start_us) {
    plan->machines[plan->machine_count] = *like;
    struct machine *machine = world_init_machine(world, plan->machine_count++);
    operator_equip_newcomer(world, machine);
    process_start_at(world, machine, start_us);
    return machine;
}

struct machine *world_add_hostile_machine(struct world *world, char name) {
    static const struct machine_plan plan = {.role = ROLE_OBSERVER};
    struct machine *machine = &world->hostile_machines[world->hostile_machine_count++];
    *machine = (struct machine){.index = HOSTILE_INDEX, .name = {name}, .plan = &plan};
    network_assign_address(world, machine);
    return machine;
}

void world_free(struct world *world) {
    secrecy_history_free(world);
    for (size_t i = 0; i < world->action_count; i++) {
        free(world->actions[i].datagram);
    }
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        free(world->machines[i].snapshot.bytes);
        free(world->machines[i].backup.bytes);
        free(world->machines[i].unwritten.bytes);
        kv_disk_free(&world->machines[i].kv_disk);
    }
    kv_history_free(world);
    free(world->actions);
    free(world->messages.items);
    free(world->requests.items);
    free(world->requests.held);
    free(world->events.items);
    free(world);
}
