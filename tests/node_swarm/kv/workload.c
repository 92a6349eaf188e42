/* Draws the plan for the store, and makes the calls of the simulated programs. */
#include "workload.h"

#include <inttypes.h>
#include <stdio.h>

#include "node_swarm/world.h"

#define LONG_TTL_US SELKIE_S(3600)

enum {
    MANY_KEYS = 400,                                          /* more than one range of anti-entropy */
    RANDOM_WRITES_MAX = KV_WRITES_PER_KEY - 2 * MACHINES_MAX, /* of a key; the others are for after the faults */
    BURST_WRITES_MAX = 1500,
    BURST_BYTES_MAX = 1 << 20
};

/* ---- The plan ---- */

void kv_workload_draw(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_KV_PLAN);
    struct kv_plan *kv = &plan->kv;
    if (plan->focus != FOCUS_STORE && (plan->focus == FOCUS_ELECTIONS || !draw_chance(&draw, 30))) {
        return;
    }
    kv->size = DRAW_ONE_OF(&draw, 2 << 10, 8 << 10, 64 << 10, 32 << 20, 32 << 20, 32 << 20);
    kv->key_count = DRAW_ONE_OF(&draw, 4, 4, 12, 12, 12, 40, 40, 40, 80, MANY_KEYS);
    kv->call_every_us = SELKIE_MS(DRAW_ONE_OF(&draw, 80, 200, 200, 600, 2000));
    kv->delete_percent = DRAW_ONE_OF(&draw, 0, 10, 30, 50);
    kv->ttl_percent = DRAW_ONE_OF(&draw, 0, 0, 10, 60);
    kv->ephemeral_percent = DRAW_ONE_OF(&draw, 0, 10, 40);
    kv->wait_percent = DRAW_ONE_OF(&draw, 0, 5, 40);
    kv->max_value_size = DRAW_ONE_OF(&draw, 16, 16, 300, 2000, SELKIE_KV_VALUE_MAX);
    unsigned store_percent = DRAW_ONE_OF(&draw, 60, 100, 100, 100);
    unsigned file_percent = DRAW_ONE_OF(&draw, 0, 60, 100, 100, 100);
    for (unsigned i = 0; i < plan->machine_count; i++) {
        struct machine_plan *machine = &plan->machines[i];
        machine->has_store = draw_chance(&draw, store_percent);
        machine->has_store_file = machine->has_store && draw_chance(&draw, file_percent);
        machine->write_within_us = SELKIE_MS(DRAW_ONE_OF(&draw, 0, 2, 60));
    }
}

void kv_workload_print(const struct plan *plan) {
    const struct kv_plan *kv = &plan->kv;
    if (kv->size != 0) {
        printf("  store: %" PRIu64 " bytes, %u keys, values up to %" PRIu32
               " bytes, a call every %.3f s; %u%% deletes, "
               "%u%% TTLs, %u%% ephemeral, %u%% waits\n",
               kv->size, kv->key_count, kv->max_value_size, seconds(kv->call_every_us), kv->delete_percent,
               kv->ttl_percent, kv->ephemeral_percent, kv->wait_percent);
    }
}

/* ---- Calls ---- */

static struct kv_write draw_write(struct world *world, unsigned delete_percent) {
    struct draw *draw = &world->kv.draw;
    const struct kv_plan *plan = &world->plan->kv;
    if (draw_chance(draw, delete_percent)) {
        return (struct kv_write){.is_delete = true};
    }
    uint32_t limit = draw_chance(draw, 15) ? plan->max_value_size : plan->max_value_size / 16;
    struct kv_write write = {.size = draw_chance(draw, 20) ? limit : 1 + draw_below(draw, limit)};
    if (draw_chance(draw, plan->ttl_percent)) {
        write.ttl_us = draw_chance(draw, 40) ? LONG_TTL_US : draw_between(draw, SELKIE_MS(1), KV_SHORT_TTL_MAX_US);
    }
    return write;
}

static void write_at_random(struct process *process, unsigned key, unsigned delete_percent) {
    if (process->world->kv.keys[key].count < RANDOM_WRITES_MAX) {
        kv_write_shared(process, key, draw_write(process->world, delete_percent));
    }
}

static void call_at_random(struct process *process) {
    struct draw *draw = &process->world->kv.draw;
    const struct kv_plan *plan = &process->world->plan->kv;
    if (draw_chance(draw, plan->ephemeral_percent)) {
        unsigned key = draw_below(draw, KV_EPHEMERAL_KEYS);
        kv_write_ephemeral(process, key, draw_chance(draw, 30));
    } else {
        write_at_random(process, draw_below(draw, plan->key_count), plan->delete_percent);
    }
    if (process_can_call(process) && draw_chance(draw, plan->wait_percent)) {
        kv_wait(process);
    }
}

void kv_workload_call_from_callback(struct process *process) {
    struct world *world = process->world;
    if (world->plan->sends_from_callbacks && world->phase == PHASE_FAULTS && process_can_call(process) &&
        draw_chance(&world->kv.draw, 3)) {
        call_at_random(process);
    }
}

static void continue_calls(struct world *world, const struct action *action) {
    struct draw *draw = &world->kv.draw;
    struct process *process = world->machines[draw_below(draw, world->plan->machine_count)].process;
    if (process_can_call(process)) {
        call_at_random(process);
        process_after_call(process);
    }
    uint64_t longest_gap_us = draw_chance(draw, 20) ? SELKIE_MS(10) : 2 * world->plan->kv.call_every_us;
    uint64_t next_us = world->now_us + draw_between(draw, 0, longest_gap_us);
    if (next_us < world->plan->faults_until_us) {
        world_schedule(world, next_us, *action);
    }
}

void kv_workload_start(struct world *world) {
    if (world->plan->kv.size != 0) {
        world_schedule(world, world->now_us, (struct action){.run = continue_calls});
    }
}

bool kv_workload_burst(struct process *process) {
    struct world *world = process->world;
    if (process->kv.keys == NULL || world->kv.writes >= BURST_WRITES_MAX || world->kv.bytes >= BURST_BYTES_MAX) {
        return false;
    }
    unsigned delete_percent = DRAW_ONE_OF(&world->kv.draw, 0, 0, 50, 50, 100);
    trace(world, TOPIC_FAULTS, process, "writes most keys, %u %% of them deletes", delete_percent);
    unsigned count = world->plan->kv.key_count, first = draw_below(&world->kv.draw, count);
    for (unsigned i = 0; i < count && process_can_call(process); i++) {
        if (draw_chance(&world->kv.draw, 80)) {
            write_at_random(process, (first + i) % count, delete_percent);
        }
    }
    process_after_call(process);
    return true;
}

void kv_workload_fill(struct process *process) {
    const struct world *world = process->world;
    if (process->kv.keys == NULL || !process_can_call(process)) {
        return;
    }
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        if (process->kv.keys[key].shown != KV_NO_WRITE) {
            write_at_random(process, key, 100);
        }
    }
    struct selkie_kv_status status;
    selkie_node_kv_get_status(process->node, &status);
    uint64_t taken = status.size + SELKIE_KV_ENTRY_COST + KV_KEY_TEXT_SIZE;
    unsigned key = process->machine->index % world->plan->kv.key_count;
    if (taken < status.limit && world->kv.keys[key].count < RANDOM_WRITES_MAX) {
        kv_write_shared(process, key, (struct kv_write){.size = (uint32_t)(status.limit - taken)});
    }
    process_after_call(process);
}

/* ---- After the faults ---- */

static bool has_writes_left(const struct world *world, unsigned key) {
    return world->kv.keys[key].count + 1 < KV_WRITES_PER_KEY;
}

/* Returns the process that shows the largest value of a key, or NULL, and adds that entry's cost to *size. */
static struct process *find_largest(struct world *world, unsigned key, uint64_t *size) {
    struct process *holder = NULL;
    uint32_t largest = 0;
    FOR_EACH_PROCESS(world, process) {
        unsigned shown = process->kv.keys != NULL ? process->kv.keys[key].shown : KV_NO_WRITE;
        if (world->kv.keys[key].writes[shown].size > largest) {
            largest = world->kv.keys[key].writes[shown].size;
            holder = process;
        }
    }
    *size += holder != NULL ? SELKIE_KV_ENTRY_COST + KV_KEY_TEXT_SIZE + largest : 0;
    return holder;
}

void kv_workload_make_room(struct world *world) {
    uint64_t size = 0; /* of the entries so far, if all were merged */
    for (unsigned key = 0; key < KV_EPHEMERAL_KEYS; key++) {
        FOR_EACH_PROCESS(world, process) {
            size += process->kv.ephemeral.own[key] != 0 ? SELKIE_KV_ENTRY_COST + KV_KEY_TEXT_SIZE : 0;
        }
    }
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        struct process *holder = find_largest(world, key, &size);
        if (size > 2 * world->plan->kv.size && process_can_call(holder) && has_writes_left(world, key)) {
            kv_write_shared(holder, key, (struct kv_write){.is_delete = true});
            process_after_call(holder);
        }
    }
}

void kv_workload_call_calmly(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        unsigned key = process->kv.keys != NULL ? process->machine->index % world->plan->kv.key_count : 0;
        if (process->kv.keys != NULL && has_writes_left(world, key)) {
            kv_write_shared(process, key, (struct kv_write){.size = 1, .is_delete = draw_chance(&world->kv.draw, 30)});
            kv_write_ephemeral(process, 0, false);
            kv_wait(process);
            process_after_call(process);
        }
    }
}
