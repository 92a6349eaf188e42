/* Draws the past of an aged run, and lives through it. */
#include "ageing.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node_swarm/world.h"

#define VISIT_EVERY_US SELKIE_MS(300)
#define DELETE_EVERY_US SELKIE_MS(100)
#define SHORT_FAULTS_US SELKIE_S(20)
#define REST_US SELKIE_S(65) /* until a tombstone is no longer recent, and can be evicted */

enum { STORE_SIZE = 2 * AGEING_TOMBSTONE_RESERVE };
enum { WORKLOAD_KEYS_MAX = 40, WORKLOAD_VALUE_MAX = 300 };
enum { DELETE_BYTES = SELKIE_KV_ENTRY_COST + SELKIE_KV_KEY_MAX, CERTIFICATE_BYTES = 700 };
enum { DELETES_AT_ONCE = 20, FILLING_DELETES = 5 * STORE_SIZE / 4 / DELETE_BYTES };
enum { EDGE_LATENCIES = 2 }; /* one hop */
enum { MANY_SIGNERS = 200 }; /* their certificates are most of a file */
enum { LONG_CERTIFICATE_DATAGRAM_SIZE = 1232 };
enum { SIGNER_BYTES = 2 << 10, FORMER_MEMBER_BYTES = 4 << 10 };
enum { FILE_BUFFER_BYTES = 256 << 10 }; /* KV_WRITE_MAX of the file's writer */

/* ---- The plan ---- */

/* The workload and the steady load leave so few tombstones that only those of the past and the drills may be evicted.
 * So the oracle can expect all of its own to stay. */
static void adapt_stores(struct plan *plan) {
    struct kv_plan *kv = &plan->kv;
    kv->key_count = (unsigned)smaller(kv->key_count, WORKLOAD_KEYS_MAX);
    kv->max_value_size = (uint32_t)smaller(kv->max_value_size, WORKLOAD_VALUE_MAX);
    kv->lasting_tombstone_us = kv->brief_tombstone_us = 0; /* or the past would soon be gone */
    for (struct machine_plan *machine = plan->machines; machine < plan->machines + plan->machine_count; machine++) {
        if (machine->kv_size != 0) {
            machine->kv_size = STORE_SIZE;
        }
    }
}

static void draw_disposable_members(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_DISPOSABLE);
    struct ageing_plan *ageing = &plan->ageing;
    ageing->past.forget_after_us = SELKIE_S(DRAW_ONE_OF(&draw, 0, 0, 1, 20));
    ageing->forget_after_us = SELKIE_S(DRAW_ONE_OF(&draw, 1, 1, 5, 20));
    const uint64_t machines = draw_number(&draw) % bit(MACHINES_MAX);
    ageing->disposable_machines = draw_chance(&draw, 40) ? machines : 0;
}

void ageing_draw(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_AGEING_PLAN);
    struct ageing_plan *ageing = &plan->ageing;
    ageing->past.visitors = DRAW_ONE_OF(&draw, 5, 10, 10, 40, 80);
    ageing->past.crash_percent = DRAW_ONE_OF(&draw, 0, 10, 10, 50);
    ageing->max_members = DRAW_ONE_OF(&draw, 0, 0, 32);
    draw_disposable_members(plan);
    plan->is_encrypted = true;
    plan->credentials.outlasts_sessions = false;
    if (draw_chance(&draw, 85)) { /* long runs are expensive */
        plan->faults_until_us = smaller(plan->faults_until_us, plan->faults_from_us + SHORT_FAULTS_US);
    }
    if (plan->kv.key_count == 0) {
        return;
    }
    adapt_stores(plan);
    ageing->has_steady_load = draw_chance(&draw, 50);
    const bool has_signers = plan->credentials.is_on && !plan->credentials.starts_with_key && draw_chance(&draw, 20);
    ageing->past.signers = has_signers ? MANY_SIGNERS : 0;
    if (has_signers) {
        plan->max_datagram_size = (uint32_t)larger(plan->max_datagram_size, LONG_CERTIFICATE_DATAGRAM_SIZE);
    }
    ageing->past.deletes = draw_chance(&draw, has_signers ? 50 : 90) ? FILLING_DELETES : 0;
}

void ageing_print(const struct plan *plan) {
    const struct ageing_plan *ageing = &plan->ageing;
    if (ageing->is_on) {
        printf("  aged: %u visitors, of which %u%% crash; %u signers; %u deletes; max_members %" PRIu32 "%s\n",
               ageing->past.visitors, ageing->past.crash_percent, ageing->past.signers, ageing->past.deletes,
               ageing->max_members, ageing->has_steady_load ? "; a steady load amid the faults" : "");
        printf("  forget-after: %.0f s for visitors, %.0f s for the machines %" PRIx64 " (as bits)\n",
               seconds(ageing->past.forget_after_us), seconds(ageing->forget_after_us), ageing->disposable_machines);
    }
}

/* ---- Tombstones ---- */

void ageing_delete(struct world *world, selkie_node *node, const char *key, bool is_ephemeral) {
    const uint64_t cost = SELKIE_KV_ENTRY_COST + strlen(key);
    world->kv.bytes += cost;
    const int error = selkie_node_kv_delete(node, key, is_ephemeral);
    if (error != 0 && error != SELKIE_NODE_E_NO_MEMORY) {
        violate(world, KV_LIMIT, NO_SUBJECTS, "the delete of %.20s fails with %s", key, selkie_node_error_name(error));
    }
}

void ageing_delete_long_key(struct world *world, selkie_node *node, unsigned number) {
    char key[SELKIE_KV_KEY_MAX + 1];
    snprintf(key, sizeof key, AGEING_KEYS "%0*u", (int)(SELKIE_KV_KEY_MAX - strlen(AGEING_KEYS)), number);
    ageing_delete(world, node, key, false);
}

uint64_t ageing_store_bytes(const struct plan *plan) {
    const struct past_plan *past = &plan->ageing.past;
    return (uint64_t)past->deletes * DELETE_BYTES + (uint64_t)(past->signers + past->visitors) * CERTIFICATE_BYTES;
}

uint64_t ageing_edge_bytes(const struct plan *plan) {
    const struct past_plan *past = &plan->ageing.past;
    if (past->deletes == 0) {
        return 0;
    }
    const uint64_t deleting_us =
        past->signers != 0 ? visitors_signing_us(past->signers) : past->deletes * DELETE_EVERY_US / DELETES_AT_ONCE;
    return ageing_store_bytes(plan) * smaller(EDGE_LATENCIES * plan->latency_us, deleting_us) / deleting_us;
}

/* kv_memory_limit counts the entries. Each kind of tombstones may take the whole limit, and half as much again. */
uint64_t ageing_memory_limit(const struct process *process) {
    const struct ageing_plan *plan = &process->world->plan->ageing;
    if (!plan->is_on) {
        return 0;
    }
    const bool fills_file_buffer = process->machine->plan->has_store_file && plan->past.signers >= MANY_SIGNERS;
    return (fills_file_buffer ? FILE_BUFFER_BYTES : 0) +
           (uint64_t)process->world->visitors.count * FORMER_MEMBER_BYTES +
           (uint64_t)plan->past.signers * SIGNER_BYTES + 3 * process->machine->plan->kv_size;
}

static void delete_long_keys(struct world *world, unsigned count) {
    for (unsigned round = 0; round * DELETES_AT_ONCE < count; round++) {
        struct process *process = world->machines[round % world->plan->machine_count].process;
        if (process->kv.keys == NULL) {
            process = kv_first_process_with_store(world);
        }
        for (unsigned i = 0; process != NULL && i < DELETES_AT_ONCE; i++) {
            ageing_delete_long_key(world, process->node, round * DELETES_AT_ONCE + i);
            process_after_call(process);
        }
        world_run_until(world, world->now_us + DELETE_EVERY_US);
    }
}

/* ---- The past ---- */

/* The deletes come last, because each visitor with a store would have to copy them. */
void ageing_run_past(struct world *world) {
    const struct past_plan *past = &world->plan->ageing.past;
    for (unsigned i = 0; i < past->visitors; i++) {
        visitors_begin_visit(world);
        world_run_until(world, world->now_us + VISIT_EVERY_US);
    }
    if (past->signers != 0) {
        visitors_sign_deletes(world, past->signers, past->deletes);
    } else {
        delete_long_keys(world, past->deletes);
    }
    world_run_until(world, world->now_us + REST_US);
}
