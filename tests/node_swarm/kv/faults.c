/* Injects the faults that concern only the store. */
#include "faults.h"

#include "foreign_file.h"
#include "node_swarm/world.h"

/* Returns a time at which today's hidden entries are gone, or NEVER if the faults end before. */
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
    return fault->machine->kv_disk.current.written.size;
}

bool inject_lost_file(const struct fault *fault) {
    if (file_size(fault) == 0 || !fault_restart_process(fault, "is killed, and its store's file is deleted", true)) {
        return false;
    }
    kv_disk_truncate(fault->world, fault->machine, 0);
    return true;
}

bool inject_truncated_file(const struct fault *fault) {
    if (file_size(fault) == 0 || !fault_restart_process(fault, "is killed, and its store's file is truncated", true)) {
        return false;
    }
    kv_disk_truncate(fault->world, fault->machine, draw_between(fault->draw, 0, file_size(fault) - 1));
    return true;
}

bool inject_damaged_file(const struct fault *fault) {
    if (file_size(fault) == 0 || !fault_restart_process(fault, "is killed, and its store's file is damaged", true)) {
        return false;
    }
    kv_disk_damage(fault->world, fault->machine, draw_between(fault->draw, 0, file_size(fault) - 1));
    return true;
}

bool inject_stale_file(const struct fault *fault) {
    struct kv_disk *file = &fault->machine->kv_disk;
    if (file->backup.written.size == 0 ||
        !fault_restart_process(fault, "is killed, and an old store's file is restored", true)) {
        return false;
    }
    kv_disk_replace(fault->world, fault->machine, &file->backup);
    return true;
}

static struct machine *draw_any_machine(struct world *world) {
    return &world->machines[draw_below(&world->fault_draw, world->plan->machine_count)];
}

bool inject_cloned_file(const struct fault *fault) {
    const struct machine *source = fault_draw_other_machine(fault);
    if (source->kv_disk.current.written.size == 0 || !fault->machine->plan->has_store_file ||
        !fault_restart_process(fault, "is killed, and gets the store's file of another machine", true)) {
        return false;
    }
    trace(fault->world, TOPIC_FAULTS, NULL, "that machine is %s", source->name);
    if (source->process != NULL) {
        kv_observe_all(source->process);
    }
    kv_disk_replace(fault->world, fault->machine, &source->kv_disk.current);
    return true;
}

void kv_faults_install_foreign_file(const struct fault *fault) {
    struct kv_file_copy foreign;
    kv_file_copy_init(fault->world, &foreign);
    kv_foreign_file_make(fault->world, fault->machine, &foreign);
    kv_disk_replace(fault->world, fault->machine, &foreign);
    kv_file_copy_free(&foreign);
}

bool inject_foreign_file(const struct fault *fault) {
    if (!fault->machine->plan->has_store_file ||
        !fault_restart_process(fault, "is killed, and gets the store's file of another cluster", true)) {
        return false;
    }
    kv_faults_install_foreign_file(fault);
    return true;
}

/* An operator merges an old file of any machine, or one that it has aside. A foreign file has to be refused. */
bool inject_merged_file(const struct fault *fault) {
    const struct kv_disk *source = &draw_any_machine(fault->world)->kv_disk;
    const struct kv_file_copy *file = source->aside.written.size > 0 ? &source->aside : &source->backup;
    if (!process_can_call(fault->process) || fault->process->kv.keys == NULL || file->written.size == 0) {
        return false;
    }
    return kv_disk_merge(fault->process, file, !file->is_foreign && draw_chance(fault->draw, 70)) == 0;
}

/* The victim, or every machine, is off while the key is replaced. */
bool inject_missed_rotation(const struct fault *fault) {
    struct world *world = fault->world;
    uint64_t end_us = world->now_us + world->plan->machine_count * SELKIE_MS(1200);
    if (end_us > world->plan->faults_until_us || !inject_key_rotation(fault)) {
        return false;
    }
    bool affects_all = draw_chance(fault->draw, 30);
    FOR_EACH_PROCESS(world, process) {
        const struct fault one = {world, fault->draw, process->machine, process, end_us};
        if ((affects_all || process == fault->process) && fault_end_process(&one, "is killed for that time", true)) {
            process_start_at(world, one.machine, end_us + draw_between(fault->draw, 0, SELKIE_S(1)));
        }
    }
    return true;
}

static void cut_power(struct world *world, const struct action *action) {
    if (world->phase != PHASE_FAULTS || world->process_count + 2 * MACHINES_MAX >= PROCESSES_MAX) {
        return;
    }
    count_situation(world, KV_POWER_CUT);
    for (struct machine *machine = world->machines; machine < world->machines + world->plan->machine_count; machine++) {
        const struct fault one = {world, &world->fault_draw, machine, machine->process, 0};
        if (!fault_restart_process(&one, "loses power", false)) {
            kv_disk_crash(world, machine);
        }
    }
    struct machine *loser = draw_chance(&world->fault_draw, 50) ? action->machine : draw_any_machine(world);
    if (loser->plan->has_store_file) {
        trace(world, TOPIC_FAULTS, NULL, "the disk of %s is lost", loser->name);
        kv_disk_truncate(world, loser, 0);
    }
}

void kv_faults_on_confirmed(struct process *process) {
    struct world *world = process->world;
    if (world->kv.is_power_cut_due) {
        world->kv.is_power_cut_due = false;
        world_schedule(world, world->now_us, (struct action){.run = cut_power, .machine = process->machine});
    }
}

/* The victim writes and waits. At the next confirmation, all machines lose power, and one loses its disk. */
bool inject_power_cut(const struct fault *fault) {
    if (!process_can_call(fault->process) || fault->process->kv.keys == NULL) {
        return false;
    }
    fault->world->kv.is_power_cut_due = true;
    kv_workload_write_and_wait(fault->process);
    return true;
}

bool inject_failing_writes(const struct fault *fault) {
    uint64_t *until_us = &fault->machine->kv_disk.fails_until_us;
    *until_us = larger(*until_us, fault->until_us);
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
        if (action->process->kv.keys != NULL) {
            kv_entries_observe_all(action->process); /* its timers may have been set back, and end later now */
        }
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

/* action.number is the end of the isolation. Restarts are quick, so that several steps fit into it. */
static void disturb_sole_holder(struct world *world, const struct action *action) {
    struct draw *draw = &world->fault_draw;
    struct machine *machine = action->machine;
    const struct fault fault = {world, draw, machine, machine->process, action->number};
    uint32_t percentile = draw_below(draw, 100);
    if (percentile < 35 && process_can_call(fault.process)) {
        kv_workload_write_and_wait(fault.process);
    } else if (percentile < 75 && fault_end_process(&fault, "is killed", true)) {
        process_start_at(world, machine, world->now_us + draw_between(draw, 1, SELKIE_MS(200)));
    } else if (percentile >= 75) {
        (void)(draw_chance(draw, 60) ? inject_damaged_file : inject_truncated_file)(&fault);
    }
    uint64_t next_us = world->now_us + draw_between(draw, SELKIE_MS(200), SELKIE_S(1));
    if (next_us < action->number && percentile < 75) {
        world_schedule(world, next_us, *action);
    }
}

/* The victim is cut off and writes, so it has the only copy. Then it restarts, and its file is damaged. */
bool inject_sole_copy(const struct fault *fault) {
    struct world *world = fault->world;
    uint64_t all = bit(world->plan->machine_count) - 1, victim = bit(fault->machine->index);
    struct fault longer = *fault;
    longer.until_us = world->now_us + SELKIE_S(8);
    if (longer.until_us > world->plan->faults_until_us || !fault->machine->plan->has_store_file ||
        !process_can_call(fault->process)) {
        return false;
    }
    fault_impair(&longer, victim, all, LINK_CUT, 1);
    fault_impair(&longer, all, victim, LINK_CUT, 1);
    world_schedule(world, world->now_us + SELKIE_MS(200),
                   (struct action){.run = disturb_sole_holder, .machine = fault->machine, .number = longer.until_us});
    return kv_workload_burst(fault->process);
}

/* Every member fills its store alone, so that together they may exceed twice the limit. */
bool inject_full_stores(const struct fault *fault) {
    uint64_t all = bit(fault->world->plan->machine_count) - 1;
    if (fault->machine->plan->kv_size > SELKIE_KV_VALUE_MAX) {
        return false;
    }
    fault_impair(fault, all, all, LINK_CUT, 1);
    FOR_EACH_PROCESS(fault->world, process) {
        kv_workload_fill(process);
    }
    return true;
}
