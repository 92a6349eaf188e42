/* Begins and ends the sessions of the steady load. */
#include "load.h"

#include <stdio.h>

#include "node_swarm/world.h"

#define SESSION_KEYS AGEING_KEYS "s"
#define SESSION_US SELKIE_MS(700)
#define DRILL_EVERY_US SELKIE_MS(100)

enum session_kind { SESSION_WITH_TTL, SESSION_EPHEMERAL, SESSION_SHARED, SESSION_KIND_COUNT };

/* With the workload's, their tombstones stay within what each signer may always keep: a quarter of the reserve. */
enum { SESSIONS_AMID_FAULTS = 120 };
enum { SESSIONS_OF_BURST = 48, WAIT_PERCENT = 20 };

static const char *key_of(unsigned session, char key[KV_KEY_TEXT_SIZE]) {
    snprintf(key, KV_KEY_TEXT_SIZE, SESSION_KEYS "%u", session);
    return key;
}

static enum session_kind kind_of(unsigned session) {
    return (enum session_kind)(session % SESSION_KIND_COUNT);
}

/* An ephemeral session ends with its process. A shared one is ended by the next process of its machine. */
static void end_session(struct world *world, const struct action *action) {
    const enum session_kind kind = kind_of(action->subject);
    struct process *process = kind == SESSION_SHARED ? action->process->machine->process : action->process;
    const bool needs_delete = kind == SESSION_SHARED || (kind == SESSION_EPHEMERAL && process->node != NULL);
    if (needs_delete && process_can_call(process)) {
        char key[KV_KEY_TEXT_SIZE];
        process->kv.has_written_before_sync |= !selkie_node_kv_is_synced(process->node);
        ageing_delete(world, process->node, key_of(action->subject, key), kind == SESSION_EPHEMERAL);
        process_after_call(process);
    } else if (needs_delete && !action->process->machine->is_lost) {
        world_schedule(world, world->now_us + SESSION_US, *action);
        return;
    }
    world->load.open--;
}

static void begin_session(struct process *process) {
    struct world *world = process->world;
    struct load *load = &world->load;
    const unsigned session = load->sessions++;
    char key[KV_KEY_TEXT_SIZE];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key_of(session, key),
                                          .value = "s",
                                          .value_size = 1,
                                          .ttl_us = kind_of(session) == SESSION_WITH_TTL ? SESSION_US : 0,
                                          .is_ephemeral = kind_of(session) == SESSION_EPHEMERAL};
    world->kv.bytes += SELKIE_KV_ENTRY_COST + sizeof key;
    process->kv.has_written_before_sync |= !selkie_node_kv_is_synced(process->node);
    const int error = selkie_node_kv_set(process->node, &entry);
    if (error != 0 && error != SELKIE_NODE_E_NO_MEMORY) {
        violate(world, KV_LIMIT, NO_SUBJECTS, "%s cannot set %s: %s", process->name, key,
                selkie_node_error_name(error));
    }
    load->open++;
    world_schedule(world, world->now_us + SESSION_US,
                   (struct action){.run = end_session, .process = process, .subject = session});
    if (process_can_call(process) && draw_chance(&load->draw, WAIT_PERCENT)) {
        kv_wait(process, 0, load->is_calm);
    }
    process_after_call(process);
}

static void continue_load(struct world *world, const struct action *action) {
    struct load *load = &world->load;
    struct process *process = world->machines[draw_below(&load->draw, world->plan->machine_count)].process;
    if (process_can_call(process) && process->kv.keys != NULL) {
        begin_session(process);
    }
    if (world->now_us + load->every_us < load->until_us) {
        world_schedule(world, world->now_us + load->every_us, *action);
    }
}

static void start_load(struct world *world, uint64_t every_us, uint64_t until_us, bool is_calm) {
    world->load.every_us = every_us;
    world->load.until_us = until_us;
    world->load.is_calm = is_calm;
    world_schedule(world, world->now_us, (struct action){.run = continue_load});
}

void load_init(struct world *world) {
    world->load.draw = draw_stream(world->plan->seed, STREAM_LOAD);
}

void load_start_for_drill(struct world *world, uint64_t duration_us, bool is_calm) {
    start_load(world, DRILL_EVERY_US, world->now_us + duration_us, is_calm);
}

void load_start_amid_faults(struct world *world) {
    const uint64_t until_us = world->plan->faults_until_us;
    start_load(world, (until_us - world->now_us) / SESSIONS_AMID_FAULTS, until_us, false);
}

void load_begin_burst(struct world *world) {
    struct process *process = kv_first_process_with_store(world);
    world->load.is_calm = true;
    for (unsigned i = 0; process != NULL && i < SESSIONS_OF_BURST; i++) {
        begin_session(process);
    }
}

void load_check_settled(struct world *world) {
    if (world->load.open > 0) {
        report_unsettled(world, NODE_CONTRACT, NO_SUBJECTS, "a session cannot be ended");
    }
    /* Afterwards, an old file or a VM snapshot may bring back a session whose tombstone was evicted. */
    if (world->phase != PHASE_AGEING) {
        return;
    }
    FOR_EACH_PROCESS(world, process) {
        struct selkie_kv_entry entry;
        if (selkie_node_kv_next(process->node, SESSION_KEYS, NULL, &entry)) {
            report_unsettled(world, KV_FINAL, NO_SUBJECTS, "%s still shows the %s session %s", process->name,
                             entry.is_ephemeral ? "ephemeral" : "shared", entry.key);
        }
    }
}
