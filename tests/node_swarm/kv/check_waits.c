/* Starts waits, and checks what their results promise; check_waits.h states the invariants. */
#include "check_waits.h"

#include <inttypes.h>

#include "faults.h"
#include "node_swarm/world.h"

#define WAIT_MAX_US SELKIE_MS(5500) /* 5 s on a slow clock */

enum { DEFAULT_DISKS = 2 };

static unsigned count_missed_stores(const struct world *world) {
    unsigned count = world->visitors.missed_stores;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        count += world->machines[i].is_lost && world->machines[i].plan->kv_size != 0;
    }
    return count;
}

void kv_wait(struct process *process, uint32_t disks, bool must_succeed) {
    struct world *world = process->world;
    struct kv_wait *wait = &process->kv.wait;
    if (process->kv.keys == NULL || wait->id != 0) {
        return;
    }
    *wait = (struct kv_wait){.started_us = world->now_us, .disks = disks, .must_succeed = must_succeed};
    FOR_EACH_PROCESS(world, other) {
        wait->members |= kv_lists_store(process, other) ? bit(other->index) : 0;
        wait->generations[other->machine->index] = kv_generation(other);
    }
    if (wait->members == 0 && count_missed_stores(world) >= 2) {
        wait->must_succeed = false; /* the last of three or more machines with the store */
    }
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        process->kv.keys[key].awaited = process->kv.keys[key].own;
    }
    trace(world, TOPIC_KV, process, "waits%s %.0" PRIu32, disks != 0 ? " for disks:" : "", disks);
    int error = disks != 0 ? selkie_node_kv_wait_disks(process->node, disks, 0, &wait->id)
                           : selkie_node_kv_wait(process->node, 0, &wait->id);
    if (error != 0 && error != SELKIE_NODE_E_NO_MEMORY) {
        violate(world, KV_WAIT, NO_SUBJECTS, "%s cannot wait: %s", process->name, selkie_node_error_name(error));
    }
}

void kv_waits_check_deadline(struct process *process) {
    struct world *world = process->world;
    const struct kv_wait *wait = &process->kv.wait;
    bool is_late = world->now_us > larger(wait->started_us, process->kv.restored_us) + WAIT_MAX_US;
    if (wait->id != 0 && is_late && world->now_us > kv_undisturbed_since(process) + KV_REPORT_DELAY_MAX_US) {
        violate(world, KV_WAIT, NO_SUBJECTS, "a wait of %s does not end", process->name);
    }
}

/* ---- Members ---- */

/* A member that is restored during the wait may lose what it has confirmed. */
static bool has_confirmed(const struct process *process, const struct process *other) {
    const struct kv_wait *wait = &process->kv.wait;
    return (wait->members & bit(other->index)) != 0 && kv_lists_store(process, other) &&
           wait->generations[other->machine->index] == kv_generation(other) && other->kv.restored_us < wait->started_us;
}

/* Returns true if all rivals of a write were made before it, with a time that the writer has always had ahead of it. */
static bool are_rivals_from_the_future(const struct process *writer, unsigned key, unsigned number) {
    const struct world *world = writer->world;
    FOR_EACH_WRITE(kv_rivals(world, key, number), rival) {
        if (rival > number ||
            kv_write_of(world, key, rival)->earliest_time <= kv_highest_wall_clock(writer) + KV_SKEW_US) {
            return false;
        }
    }
    return true;
}

static void check_effect(struct process *process, const struct process *member, unsigned key, unsigned number) {
    struct world *world = process->world;
    const struct kv_write *write = kv_write_of(world, key, number);
    unsigned shown = member->kv.keys[key].shown;
    bool has_lost = shown != KV_NO_WRITE ? shown != number : kv_tombstones(world, key, bit(number)) == 0;

    /* A merge can give a member the winner after that member has confirmed, and the writer may learn of it too late. */
    bool may_be_in_flight = member != process && world->kv.merged_us > process->kv.wait.started_us;
    if (!write->is_before_sync || write->is_confirmed || kv_may_be_forgotten(world, key, number) || may_be_in_flight) {
        return;
    }
    count_check(world, KV_EFFECT);
    if (has_lost && are_rivals_from_the_future(process, key, number)) {
        violate(world, KV_EFFECT, kv_about(key), "write %u of k/%03u by %s is confirmed, but has lost at %s", number,
                key, process->name, member->name);
    }
}

static void check_member(struct process *process, struct process *member) {
    struct world *world = process->world;
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        unsigned number = process->kv.keys[key].awaited;
        if (number == KV_NO_WRITE || kv_may_be_orphan(world, key, number)) {
            continue;
        }
        count_check(world, KV_WAIT);
        if (kv_entries_has(member, key, number)) {
            check_effect(process, member, key, number);
        } else {
            violate(world, KV_WAIT, kv_about(key), "%s is told that %s has write %u of k/%03u", process->name,
                    member->name, number, key);
        }
    }
}

/* ---- Disks ---- */

static unsigned count_promised_disks(const struct process *process, const struct selkie_kv_wait_result *result) {
    const struct kv_wait *wait = &process->kv.wait;
    unsigned working = 0;
    FOR_EACH_PROCESS(process->world, other) {
        bool takes_part = other == process || has_confirmed(process, other);
        working += takes_part && kv_disk_has_worked_since(other->machine, wait->started_us);
    }
    return (unsigned)larger(smaller(working, DEFAULT_DISKS), larger(wait->disks, result->disks));
}

/* Returns how many disks have lost any of their contents since a time. */
static unsigned count_lost_disks(const struct world *world, uint64_t since_us) {
    unsigned count = 0;
    for (const struct machine *machine = world->machines; machine < world->machines + world->plan->machine_count;
         machine++) {
        count += machine->plan->has_store_file && machine->kv_disk.lost_us >= since_us;
    }
    return count;
}

static unsigned count_remaining_disks(const struct world *world, const struct kv_write *write) {
    return write->disks - (unsigned)smaller(write->disks, count_lost_disks(world, write->awaited_since_us));
}

static void note_confirmed(struct process *process, unsigned disks) {
    struct world *world = process->world;
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        unsigned number = process->kv.keys[key].awaited;
        struct kv_write *write = kv_write_of(world, key, number);
        write->is_confirmed = true;
        if (number != KV_NO_WRITE && !kv_may_be_orphan(world, key, number) &&
            disks >= count_remaining_disks(world, write)) {
            write->disks = disks;
            write->awaited_since_us = process->kv.wait.started_us;
        }
    }
    kv_disk_on_confirmed(process);
}

void kv_waits_check_durable(struct process *process) {
    struct world *world = process->world;
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        FOR_EACH_WRITE(world->kv.keys[key].accepted, number) {
            const struct kv_write *write = kv_write_of(world, key, number);
            if (write->disks == 0 || count_remaining_disks(world, write) == 0) {
                continue;
            }
            count_check(world, KV_DURABLE);
            if (!kv_can_follow(world, key, (unsigned)number, process->kv.keys[key].shown)) {
                report_unsettled(world, KV_DURABLE, kv_about(key), "write %u of k/%03u was on %u disks, and is lost",
                                 (unsigned)number, key, write->disks);
            }
        }
    }
}

/* ---- Results ---- */

/* A loss is reported once, so later waits do not cover these writes. Returns false if there are none. */
static bool forget_writes_before_sync(struct process *process) {
    for (unsigned key = 0; key < process->world->plan->kv.key_count; key++) {
        struct kv_key_view *view = &process->kv.keys[key];
        view->own = kv_write_of(process->world, key, view->own)->is_before_sync ? KV_NO_WRITE : view->own;
    }
    count_situation(process->world, KV_SUPERSEDED);
    return process->kv.has_written_before_sync;
}

void kv_on_waited(struct process *process, const struct selkie_kv_wait_result *result) {
    struct world *world = process->world;
    struct kv_wait *wait = &process->kv.wait;
    trace(world, TOPIC_KV, process, "has waited: %s, %" PRIu64 " disks", selkie_node_error_name(result->error),
          result->disks);
    bool is_possible = result->error == SELKIE_NODE_E_KV_SUPERSEDED ? forget_writes_before_sync(process)
                                                                    : result->error == 0 || !wait->must_succeed;
    if (wait->id == 0 || result->wait != wait->id || !is_possible) {
        violate(world, KV_WAIT, NO_SUBJECTS, "a wait of %s ends unexpectedly: %s", process->name,
                selkie_node_error_name(result->error));
    }
    wait->id = 0;
    if (result->error != 0) {
        return;
    }
    bool is_credible = !intruders_could_relay_since(world, wait->started_us);
    FOR_EACH_PROCESS(world, other) {
        if (is_credible && (other == process || has_confirmed(process, other))) {
            check_member(process, other);
        }
    }
    note_confirmed(process, is_credible ? count_promised_disks(process, result) : 0);
    kv_faults_on_confirmed(process);
}
