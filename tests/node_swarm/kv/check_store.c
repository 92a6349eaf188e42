/* Connects processes to the checks of the store; check_store.h states the invariants. */
#include "check_store.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node_swarm/world.h"

#define ALONE_MIN_US SELKIE_MS(14500) /* 15 s on a fast clock */
#define WAIT_MAX_US SELKIE_MS(5500)   /* 5 s on a slow clock */
#define REPORT_DELAY_MAX_US SELKIE_MS(1400)
#define CATCH_UP_MAX_US SELKIE_S(10)
#define FULL_SCAN_EVERY_US SELKIE_S(5)

/* What a store takes apart from its entries, and for each link. */
enum { STORE_BYTES = 64 << 10, LINK_BYTES = 256 << 10, KEY_SIZE = sizeof "k/000" - 1 };

/* ---- Shared state ---- */

static void *must_allocate_zeroed(size_t count, size_t size) {
    return memset(must_resize(NULL, count * size), 0, count * size);
}

struct kv_key_view *kv_key_views_new(const struct world *world) {
    return must_allocate_zeroed(world->plan->kv.key_count, sizeof(struct kv_key_view));
}

void kv_key_views_copy(const struct world *world, struct kv_key_view *to, const struct kv_key_view *from) {
    memcpy(to, from, world->plan->kv.key_count * sizeof *to);
}

void kv_history_init(struct world *world) {
    world->kv.draw = draw_stream(world->plan->seed, STREAM_KV);
    if (world->plan->kv.size != 0) {
        world->kv.keys = must_allocate_zeroed(world->plan->kv.key_count, sizeof *world->kv.keys);
    }
}

void kv_history_free(struct world *world) {
    for (unsigned i = 0; i < PROCESSES_MAX; i++) {
        free(world->processes[i].kv.keys);
    }
    free(world->kv.keys);
}

void kv_on_wrong_clock(struct world *world, const struct machine *machine, uint64_t error_us) {
    world->kv.wrong_clocks |= bit(machine->index);
    world->kv.clock_error_us = error_us > world->kv.clock_error_us ? error_us : world->kv.clock_error_us;
}

uint64_t kv_clock_drift_us(const struct world *world) {
    return world->kv.clocks_drift ? world->now_us / 16 : 0;
}

static struct selkie_kv_status status_of(const struct process *process) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(process->node, &status);
    return status;
}

bool kv_may_have_gaps(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        world->kv.has_stalled |= status_of(process).is_stalled;
    }
    return world->kv.has_stalled ||
           (world->kv.interrupted_us != 0 && world->now_us < world->kv.interrupted_us + CATCH_UP_MAX_US);
}

bool kv_is_restored_unawares(const struct process *process) {
    struct selkie_node_stats stats;
    if (process->kv.restored_us == 0) {
        return false;
    }
    selkie_node_get_stats(process->node, &stats);
    return stats.kv_restores == process->kv.restores_noticed;
}

/* Entries take up to twice the limit and tombstones a quarter, with a third more for the tables. */
uint64_t kv_memory_limit(const struct process *process) {
    const struct world *world = process->world;
    uint64_t entries = 3 * (world->kv.bytes < world->plan->kv.size ? world->kv.bytes : world->plan->kv.size);
    uint64_t buffer = STORE_BYTES + (world->kv.bytes < LINK_BYTES ? world->kv.bytes : LINK_BYTES);
    return process->kv.keys != NULL ? STORE_BYTES + entries + world->plan->machine_count * buffer : 0;
}

/* ---- The life of a process ---- */

void kv_before_start(struct process *process) {
    process->kv.created_us = process->world->now_us;
    process->kv.ended_us = process->kv.synced_us = NEVER;
    process->kv.keys = process->machine->plan->has_store ? kv_key_views_new(process->world) : NULL;
}

int kv_after_start(struct process *process) {
    return process->kv.keys != NULL && process->machine->plan->has_store_file ? kv_file_load(process) : 0;
}

void kv_on_failed_start(struct process *process) {
    free(process->kv.keys);
    process->kv.keys = NULL;
}

static void observe_all(struct process *process) {
    kv_entries_observe_all(process);
    kv_ephemeral_observe_all(process);
}

void kv_on_end(struct process *process) {
    process->kv.ended_us = process->world->now_us;
    if (process->kv.keys != NULL) {
        observe_all(process);
        kv_file_on_end(process);
    }
}

void kv_on_change(struct process *process, const struct selkie_kv_entry *entry) {
    (entry->is_ephemeral ? kv_ephemeral_on_change : kv_entries_on_change)(process, entry);
}

/* ---- The limit ---- */

static void check_without_store(struct process *process) {
    struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "k/000"};
    if (selkie_node_kv_set(process->node, &entry) != SELKIE_NODE_E_NO_KV || selkie_node_kv_is_synced(process->node) ||
        selkie_node_kv_next(process->node, NULL, NULL, &entry)) {
        violate(process->world, KV_LIMIT, NO_SUBJECTS, "%s has a store without a size", process->name);
    }
}

static uint64_t cost_of(uint32_t value_size) {
    return SELKIE_KV_ENTRY_COST + KEY_SIZE + value_size;
}

/* `size` is that of the store before the write. The entry's cost goes from `before` to `after`; 0 means none. Entries
 * that are hidden or have just expired may still count, so the exact growth is not known. */
static void check_outcome(struct process *process, int error, uint64_t size, uint64_t before, uint64_t after) {
    struct world *world = process->world;
    bool may_exceed = after > before && size + after - before > world->plan->kv.size;
    bool must_exceed = may_exceed && before != 0;
    count_check(world, KV_LIMIT);
    world->kv.bytes += after != 0 ? after : cost_of(0);
    if (error == SELKIE_NODE_E_KV_FULL) {
        count_situation(world, KV_FULL);
    }
    if (error == SELKIE_NODE_E_KV_FULL ? !may_exceed : error == 0 ? must_exceed : error != SELKIE_NODE_E_NO_MEMORY) {
        violate(world, KV_LIMIT, NO_SUBJECTS,
                "%s has %" PRIu64 " bytes, an entry goes from %" PRIu64 " to %" PRIu64 ", and the outcome is %s",
                process->name, size, before, after, selkie_node_error_name(error));
    }
}

void kv_write_shared(struct process *process, unsigned key, struct kv_write write) {
    if (process->kv.keys == NULL) {
        check_without_store(process);
        return;
    }
    kv_entries_observe(process, key);
    unsigned shown = process->kv.keys[key].shown;
    uint64_t before = shown != KV_NO_WRITE ? cost_of(process->world->kv.keys[key].writes[shown].size) : 0;
    uint64_t size = status_of(process).size;
    int error = kv_entries_write(process, key, write);
    check_outcome(process, error, size, before, write.is_delete ? 0 : cost_of(write.size));
}

void kv_write_ephemeral(struct process *process, unsigned key, bool is_delete) {
    if (process->kv.keys != NULL) {
        uint64_t cost = cost_of(KV_EPHEMERAL_SIZE), before = process->kv.ephemeral.own[key] != 0 ? cost : 0;
        uint64_t size = status_of(process).size;
        int error = kv_ephemeral_write(process, key, is_delete);
        check_outcome(process, error, size, before, is_delete ? 0 : cost);
    }
}

/* ---- Synced ---- */

static uint64_t generation_of(const struct process *process) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self;
    return selkie_node_next(process->node, &cursor, &self) ? selkie_inet_generation(&self.address) : 0;
}

/* Returns true if `other` runs with a store, and `process` lists its present identity as live. */
static bool lists_store(const struct process *process, const struct process *other) {
    const struct selkie_inet address = network_inet(process->world, other->machine->address);
    struct selkie_node_member member;
    return other != process && other->kv.keys != NULL && !other->is_leaving &&
           selkie_node_find(process->node, &address, &member) && members_is_live(member.status) &&
           selkie_inet_generation(&member.address) == generation_of(other);
}

/* The oldest member depends on the others to open their links, and a member may be behind any of them in the tree. */
static bool could_reach_all(const struct process *process) {
    uint64_t since_us = process->kv.created_us;
    FOR_EACH_PROCESS(process->world, other) {
        if (!network_was_reliable_since(process->world, process->machine->address, other->machine->address, since_us) ||
            other->paused_until_us > since_us || other->machine->allocations_fail_until_us > since_us) {
            return false;
        }
    }
    return true;
}

static bool must_have_asked(const struct process *process, const struct process *other) {
    uint64_t since_us = process->kv.created_us;
    return other->kv.synced_us <= since_us && lists_store(process, other) &&
           (generation_of(other) < generation_of(process) ||
            (other->started_us <= since_us && could_reach_all(process)));
}

/* Returns true if every other process that was synced in the life of this one has shown a write all that time. */
static bool is_common(const struct process *process, unsigned key, unsigned write) {
    const struct world *world = process->world;
    for (const struct process *other = world->processes; other < world->processes + world->process_count; other++) {
        if (other == process || other->kv.synced_us == NEVER || other->kv.ended_us < process->kv.created_us) {
            continue;
        }
        const struct kv_key_view *view = &other->kv.keys[key];
        if (view->shown != write || (view->since_us > process->kv.created_us && view->since_us > other->kv.synced_us)) {
            return false;
        }
    }
    return true;
}

static void check_caught_up(struct process *process, const struct process *source) {
    for (unsigned key = 0; key < process->world->plan->kv.key_count; key++) {
        unsigned write = source->kv.keys[key].shown;
        if (write != KV_NO_WRITE && is_common(process, key, write)) {
            count_check(process->world, KV_SYNCED);
            if (!kv_entries_has(process, key, write)) {
                violate(process->world, KV_SYNCED, (struct subjects){key + 1, 0},
                        "%s is synced without write %u of k/%03u, which %s has", process->name, write, key,
                        source->name);
            }
        }
    }
}

void kv_on_synced(struct process *process) {
    struct world *world = process->world;
    struct selkie_node_stats stats;
    trace(world, TOPIC_KV, process, "is synced");
    selkie_node_get_stats(process->node, &stats);
    bool is_early = stats.datagrams_received == 0 && world->now_us < process->kv.created_us + ALONE_MIN_US;
    if (process->kv.synced_us != NEVER || !selkie_node_kv_is_synced(process->node) || is_early) {
        violate(world, KV_SYNCED, NO_SUBJECTS, "%s is told that it is synced: again, wrongly, or early", process->name);
    }
    kv_entries_observe_all(process);
    FOR_EACH_PROCESS(world, other) {
        if (must_have_asked(process, other)) {
            check_caught_up(process, other);
            break;
        }
    }
    process->kv.synced_us = world->now_us;
}

/* ---- Waits ---- */

void kv_wait(struct process *process) {
    struct world *world = process->world;
    struct kv_wait *wait = &process->kv.wait;
    if (process->kv.keys == NULL || wait->id != 0) {
        return;
    }
    *wait = (struct kv_wait){.started_us = world->now_us,
                             .must_succeed = world->phase == PHASE_CALM && !world->kv.has_restored};
    FOR_EACH_PROCESS(world, other) {
        wait->members |= lists_store(process, other) ? bit(other->index) : 0;
        wait->generations[other->machine->index] = generation_of(other);
    }
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        process->kv.keys[key].awaited = process->kv.keys[key].own;
    }
    trace(world, TOPIC_KV, process, "waits");
    int error = selkie_node_kv_wait(process->node, 0, &wait->id);
    if (error != 0 && error != SELKIE_NODE_E_NO_MEMORY) {
        violate(world, KV_WAIT, NO_SUBJECTS, "%s cannot wait: %s", process->name, selkie_node_error_name(error));
    }
}

static void check_confirmed(struct process *process, struct process *other) {
    struct world *world = process->world;
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        unsigned write = process->kv.keys[key].awaited;
        if (write == KV_NO_WRITE) {
            continue;
        }
        count_check(world, KV_WAIT);
        if (!kv_entries_has(other, key, write)) {
            violate(world, KV_WAIT, (struct subjects){key + 1, 0}, "%s is told that %s has write %u of k/%03u",
                    process->name, other->name, write, key);
        }
    }
}

/* The process has been told that these writes may be lost, so its later waits do not cover them. */
static void forget_lost_writes(struct process *process) {
    for (unsigned key = 0; key < process->world->plan->kv.key_count; key++) {
        struct kv_key_view *view = &process->kv.keys[key];
        const struct kv_write *write = &process->world->kv.keys[key].writes[view->own];
        view->own = write->is_fragile || write->at_us < process->kv.restored_us ? KV_NO_WRITE : view->own;
    }
}

void kv_on_waited(struct process *process, const struct selkie_kv_wait_result *result) {
    struct world *world = process->world;
    struct kv_wait *wait = &process->kv.wait;
    trace(world, TOPIC_KV, process, "has waited: %s", selkie_node_error_name(result->error));
    if (wait->id == 0 || result->wait != wait->id || (wait->must_succeed && result->error != 0)) {
        violate(world, KV_WAIT, NO_SUBJECTS, "a wait of %s ends unexpectedly: %s", process->name,
                selkie_node_error_name(result->error));
    }
    wait->id = 0;
    if (result->error == SELKIE_NODE_E_RESET) {
        forget_lost_writes(process);
    }
    if (result->error != 0) {
        return;
    }
    FOR_EACH_PROCESS(world, other) {
        if ((wait->members & bit(other->index)) != 0 && lists_store(process, other) && other->kv.restored_us == 0 &&
            wait->generations[other->machine->index] == generation_of(other)) {
            check_confirmed(process, other);
        }
    }
    kv_file_on_confirmed(process);
}

/* ---- Samples ---- */

/* Returns the time since which a process could do its work. */
static uint64_t undisturbed_since(const struct process *process) {
    uint64_t memory_us = process->machine->allocations_fail_until_us;
    return memory_us > process->paused_until_us ? memory_us : process->paused_until_us;
}

static void check_reports(struct process *process) {
    struct world *world = process->world;
    uint64_t *since_us = &process->kv.unreported_since_us;
    count_check(world, KV_CHANGES);
    if (undisturbed_since(process) > world->now_us ||
        (kv_entries_are_reported(process) && kv_ephemeral_are_reported(process))) {
        *since_us = 0;
    } else if (*since_us == 0) {
        *since_us = world->now_us;
    } else if (world->now_us > *since_us + REPORT_DELAY_MAX_US) {
        violate(world, KV_CHANGES, NO_SUBJECTS, "%s was not told of a change of %s entry since %.3f s", process->name,
                kv_entries_are_reported(process) ? "an ephemeral" : "a shared", seconds(*since_us));
    }
}

static void check_status(struct process *process, const struct selkie_kv_status *status) {
    struct world *world = process->world;
    const struct kv_wait *wait = &process->kv.wait;
    if (status->size > 2 * world->plan->kv.size) {
        violate(world, KV_LIMIT, NO_SUBJECTS, "%s holds %" PRIu64 " bytes", process->name, status->size);
    }
    if (process->kv.synced_us != NEVER && !status->is_synced) {
        violate(world, KV_SYNCED, NO_SUBJECTS, "%s is no longer synced", process->name);
    }
    if (wait->id != 0 && world->now_us > wait->started_us + WAIT_MAX_US &&
        world->now_us > undisturbed_since(process) + REPORT_DELAY_MAX_US) {
        violate(world, KV_WAIT, NO_SUBJECTS, "a wait of %s does not end", process->name);
    }
    if (status->is_stalled) {
        count_situation(world, KV_STALLED);
        world->kv.has_stalled = true;
    }
}

void kv_check_process(struct process *process) {
    struct world *world = process->world;
    if (process->kv.keys == NULL) {
        return;
    }
    const struct selkie_kv_status status = status_of(process);
    const uint64_t state[] = {status.digest, status.entries, process->notifications, process->kv.unreported_since_us,
                              world->now_us / FULL_SCAN_EVERY_US};
    uint64_t hash = hash_bytes(0, state, sizeof state);
    if (hash != process->kv.scanned_hash) { /* reading all keys each time would double the cost of a run */
        process->kv.scanned_hash = hash;
        observe_all(process);
    }
    check_reports(process);
    check_status(process, &status);
    kv_file_sample(process, status.is_flushed, undisturbed_since(process));
}

/* ---- Liveness ---- */

static void check_process_settled(struct process *process, const struct process *first) {
    struct world *world = process->world;
    const struct selkie_kv_status status = status_of(process);
    kv_entries_check_settled(process, first);
    kv_ephemeral_check_settled(process);
    if (process->kv.synced_us == NEVER) {
        report_unsettled(world, KV_SYNCED, NO_SUBJECTS, "%s is never synced", process->name);
    }
    if (status.digest != status_of(first).digest || status.is_stalled) {
        report_unsettled(world, KV_CONVERGE, NO_SUBJECTS, "%s has another digest than %s, or is stalled", process->name,
                         first->name);
    }
    if (status.is_file_failing) {
        report_unsettled(world, KV_FILE, NO_SUBJECTS, "the file of %s does not recover", process->name);
    }
    if (process->kv.wait.id != 0) {
        report_unsettled(world, KV_WAIT, NO_SUBJECTS, "a wait of %s does not end", process->name);
    }
}

void kv_check_settled(struct world *world) {
    const struct process *first = NULL;
    unsigned parents = 0;
    FOR_EACH_PROCESS(world, process) {
        if (process->kv.keys != NULL) {
            first = first != NULL ? first : process;
            count_check(world, KV_CONVERGE);
            check_process_settled(process, first);
            parents += status_of(process).links > 1;
        }
    }
    if (world->is_settled && parents > 1) {
        count_situation(world, KV_INNER_PARENT);
    }
}
