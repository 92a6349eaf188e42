/* Injects the faults that concern only the store. */
#include "faults.h"

#include "node_swarm/world.h"

/* Returns a time at which today's tombstones and hidden entries are gone, or NEVER if the faults end before. */
static uint64_t draw_distant_end(const struct fault *fault) {
    uint64_t end_us = fault->world->now_us + draw_between(fault->draw, SELKIE_S(62), SELKIE_S(85));
    return end_us <= fault->world->plan->faults_until_us ? end_us : NEVER;
}

bool inject_long_absence(const struct fault *fault) {
    uint64_t end_us = draw_distant_end(fault);
    if (end_us == NEVER || !fault_end_process(fault, "is killed, and stays away for over a minute", true)) {
        return false;
    }
    process_start_at(fault->world, fault->machine, end_us);
    return true;
}

bool inject_long_partition(const struct fault *fault) {
    struct fault longer = *fault;
    longer.until_us = draw_distant_end(fault);
    return longer.until_us != NEVER && (draw_chance(fault->draw, 30) ? inject_pause : inject_partition)(&longer);
}

static size_t file_size(const struct fault *fault) {
    return fault->machine->kv_file.current.size;
}

bool inject_lost_file(const struct fault *fault) {
    if (file_size(fault) == 0 || !fault_restart_process(fault, "is killed, and its store's file is deleted", true)) {
        return false;
    }
    kv_file_truncate(fault->world, fault->machine, 0);
    return true;
}

bool inject_truncated_file(const struct fault *fault) {
    if (file_size(fault) == 0 || !fault_restart_process(fault, "is killed, and its store's file is truncated", true)) {
        return false;
    }
    kv_file_truncate(fault->world, fault->machine, draw_between(fault->draw, 0, file_size(fault) - 1));
    return true;
}

bool inject_damaged_file(const struct fault *fault) {
    if (file_size(fault) == 0 || !fault_restart_process(fault, "is killed, and its store's file is damaged", true)) {
        return false;
    }
    kv_file_damage(fault->world, fault->machine, draw_between(fault->draw, 0, file_size(fault) - 1));
    return true;
}

bool inject_stale_file(const struct fault *fault) {
    struct kv_file *file = &fault->machine->kv_file;
    if (file->backup.size == 0 ||
        !fault_restart_process(fault, "is killed, and an old store's file is restored", true)) {
        return false;
    }
    kv_file_copy_set(fault->world, &file->current, &file->backup);
    return true;
}

bool inject_failing_writes(const struct fault *fault) {
    uint64_t *until_us = &fault->machine->kv_file.fails_until_us;
    *until_us = fault->until_us > *until_us ? fault->until_us : *until_us;
    trace(fault->world, TOPIC_FAULTS, NULL, "the disk of %s is full until %.3f", fault->machine->name,
          seconds(*until_us));
    return fault->machine->plan->has_store_file;
}

static void restore_vm(struct world *world, const struct action *action) {
    bool clock_continues = draw_chance(&world->fault_draw, 70);
    if (vm_restore(action->process, clock_continues)) {
        trace(world, TOPIC_FAULTS, action->process, "is restored from its VM snapshot%s",
              clock_continues ? ", with the clock of that time" : "");
        count_situation(world, VM_RESTORED);
    }
}

bool inject_vm_restore(const struct fault *fault) {
    if (!vm_take_snapshot(fault->process)) {
        return false;
    }
    trace(fault->world, TOPIC_FAULTS, fault->process, "is saved in a VM snapshot");
    world_schedule(fault->world, fault->until_us, (struct action){.run = restore_vm, .process = fault->process});
    return true;
}

bool inject_write_burst(const struct fault *fault) {
    return process_can_call(fault->process) && kv_workload_burst(fault->process);
}

/* Every member fills its store alone, so that together they may exceed twice the limit. */
bool inject_full_stores(const struct fault *fault) {
    uint64_t all = bit(fault->world->plan->machine_count) - 1;
    if (fault->world->plan->kv.size > SELKIE_KV_VALUE_MAX) {
        return false;
    }
    fault_impair(fault, all, all, LINK_CUT, 1);
    FOR_EACH_PROCESS(fault->world, process) {
        kv_workload_fill(process);
    }
    return true;
}
