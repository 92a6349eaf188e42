/* Checks the deadlines of the healthy members, and judges the exceptions; check_available.h states the invariant. */
#include "check_available.h"

#include "node_swarm/world.h"

#define DEADLINE_US SELKIE_S(30)

static bool is_healthy(const struct process *process) {
    return process->kv.keys != NULL && breakage_is_healthy(process->world, process->machine);
}

static bool is_synced(const struct process *process) {
    return process != NULL && process->kv.synced_us != NEVER;
}

/* ---- Exceptions ---- */

static bool is_stalled_by_larger_limit(const struct process *process) {
    struct world *world = process->world;
    uint64_t limit = process->machine->plan->kv_size, largest_limit = 0;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        largest_limit = larger(largest_limit, world->plan->machines[i].kv_size);
    }
    if (largest_limit == limit || !kv_status(process).is_stalled) {
        return false;
    }
    uint64_t size = larger(world->heartbeats.size_before, kv_workload_merged_size(world));
    return size + world->heartbeats.sizes[SPACE_ORDINARY] > 2 * limit;
}

/* In a cluster of two, the broken machine is the only seed. */
static bool has_never_heard_its_peer(const struct process *process) {
    const struct world *world = process->world;
    struct selkie_node_stats stats;
    selkie_node_get_stats(process->node, &stats);
    return world->plan->machine_count == 2 && world->breakage.scope == BREAKS_TRAFFIC && stats.datagrams_received == 0;
}

bool available_has_silent_seeds(const struct process *process) {
    struct world *world = process->world;
    const struct machine *machine = process->machine;
    if (selkie_inet_port(&machine->only_seed) == 0) {
        return has_never_heard_its_peer(process);
    }
    FOR_EACH_PROCESS(world, other) {
        if (is_healthy(other) && selkie_inet_port(&other->machine->only_seed) == 0 && kv_lists_store(process, other)) {
            return false;
        }
    }
    const struct machine *victim = world->breakage.victim;
    return world->breakage.scope == BREAKS_TRAFFIC || selkie_inet_port(&victim->only_seed) != 0;
}

static bool has_healthy_source(const struct process *process) {
    FOR_EACH_PROCESS(process->world, other) {
        if (is_healthy(other) && is_synced(other) && !is_stalled_by_larger_limit(other) &&
            !available_has_silent_seeds(other)) {
            return true;
        }
    }
    return false;
}

static bool is_only_source_broken(const struct process *process) {
    const struct breakage *breakage = &process->world->breakage;
    return breakage->scope == BREAKS_TRAFFIC && is_synced(breakage->victim->process) && !has_healthy_source(process);
}

static bool lacks_source_and_file(const struct process *process) {
    return !process->kv.has_synced_file && is_only_source_broken(process);
}

static bool lacks_source_and_neighbour(const struct process *process) {
    FOR_EACH_PROCESS(process->world, other) {
        if (other != process && is_healthy(other) && !available_has_silent_seeds(other)) {
            return false;
        }
    }
    return is_only_source_broken(process);
}

static bool waits_with_file_aside(const struct process *process) {
    return process->kv.has_file_aside && !kv_is_any_synced_with_entries(process->world);
}

static bool waits_for_orphans(const struct process *process) {
    FOR_EACH_PROCESS(process->world, other) {
        if (other != process && kv_has_orphans(other)) {
            return process->kv.loaded_size == 0 && !process->kv.has_synced_file;
        }
    }
    return false;
}

/* A handshake takes several datagrams in a row, so a very lossy link can prevent it for a long time. */
static bool has_lost_all_handshakes(const struct process *process, const struct machine *seed) {
    const struct world *world = process->world;
    const struct impairment *loss = &world->network.links[seed->index][process->machine->index][LINK_LOSS];
    return loss->until_us > world->now_us && !process->members.held[seed->address].was_active;
}

/* Returns false for a machine that is cut off, or that has not run since the process started. So a seed in a crash loop
 * answers, and so does one with a slow link, or with a lossy link once it has been active. */
static bool can_answer(const struct process *process, const struct machine *seed) {
    const struct world *world = process->world;
    bool has_run = seed->process != NULL;
    for (const struct process *later = process; later < world->processes + world->process_count; later++) {
        has_run |= later->machine == seed;
    }
    return has_run && !network_is_cut_off(world, seed) && !has_lost_all_handshakes(process, seed);
}

typedef bool process_predicate(const struct process *process);

/* P39.29. In a breakage, all machines are seeds, unless `only_seed` is set. `is_waiting` selects the seeds that do not
 * count as answers, and may be NULL. */
static bool has_too_few_seeds(const struct process *process, process_predicate *is_waiting) {
    const struct world *world = process->world;
    const struct selkie_inet *only_seed = &process->machine->only_seed;
    const bool has_only_seed = selkie_inet_port(only_seed) != 0;
    unsigned answers = 0;
    bool needs_majority = false;
    for (const struct machine *seed = world->machines; seed < world->machines + world->plan->machine_count; seed++) {
        const bool is_seed = has_only_seed ? seed->address == network_address(only_seed) : seed != process->machine;
        if (!is_seed || !can_answer(process, seed)) {
            continue;
        }
        if (seed->plan->kv_size == 0) {
            needs_majority = true;
        }
        if (is_waiting == NULL || seed->process == NULL || !is_waiting(seed->process)) {
            answers++;
        }
    }
    const unsigned seeds = has_only_seed ? 1 : world->plan->machine_count - 1;
    return needs_majority ? 2 * answers <= seeds : 2 * answers < seeds;
}

static bool may_begin_store(const struct process *process) {
    return process->kv.keys != NULL && !process->kv.has_synced_file;
}

static bool lacks_seeds(const struct process *process) {
    return may_begin_store(process) && has_too_few_seeds(process, NULL);
}

static bool waits_for_seeds(const struct process *process) {
    FOR_EACH_PROCESS(process->world, other) {
        if (other->kv.keys != NULL && is_synced(other) && can_answer(process, other->machine)) {
            return false;
        }
    }
    return may_begin_store(process) && has_too_few_seeds(process, lacks_seeds);
}

static const struct {
    const char *name;
    bool (*applies)(const struct process *process);
} exceptions[EXCEPTION_COUNT] = {
    [NO_EXCEPTION] = {"none", NULL},
    [EXCEPT_NO_SYNCED_FILE] = {"broken-source-no-synced-file", lacks_source_and_file},
    [EXCEPT_NO_NEIGHBOUR] = {"broken-source-no-neighbour", lacks_source_and_neighbour},
    [EXCEPT_FILE_ASIDE] = {"file-aside", waits_with_file_aside},
    [EXCEPT_ORPHANS] = {"orphans", waits_for_orphans},
    [EXCEPT_SILENT_SEEDS] = {"silent-seeds", available_has_silent_seeds},
    [EXCEPT_TOO_FEW_SEEDS] = {"too-few-seeds", waits_for_seeds},
    [EXCEPT_STALLED] = {"stalled-by-larger-limit", is_stalled_by_larger_limit},
};

const char *exception_name(enum exception exception) {
    return exceptions[exception].name;
}

static void note_exceptions(struct process *process) {
    for (enum exception i = NO_EXCEPTION + 1; i < EXCEPTION_COUNT; i++) {
        if (exceptions[i].applies(process)) {
            process->kv.available.applied_us[i] = process->world->now_us;
        }
    }
}

/* ---- Deadlines ---- */

enum verdict { VERDICT_LATE, VERDICT_OPEN, VERDICT_EXCUSED };

/* Judges something that has been due since `since_us`, with a set of exceptions. */
static enum verdict judge_delay(struct process *process, uint64_t since_us, uint64_t allowed) {
    struct available_view *view = &process->kv.available;
    uint64_t now_us = process->world->now_us;
    if (now_us <= since_us + DEADLINE_US) {
        return VERDICT_OPEN;
    }
    enum exception latest = NO_EXCEPTION;
    for (enum exception i = NO_EXCEPTION + 1; i < EXCEPTION_COUNT; i++) {
        latest = (allowed & bit(i)) != 0 && view->applied_us[i] > view->applied_us[latest] ? i : latest;
    }
    if (now_us > view->applied_us[latest] + DEADLINE_US) {
        return VERDICT_LATE;
    }
    view->needed = latest;
    return view->applied_us[latest] == now_us ? VERDICT_EXCUSED : VERDICT_OPEN;
}

/* These return true if the outcome is known. */
static bool check_synced(struct process *process) {
    if (is_synced(process)) {
        return true;
    }
    enum verdict verdict = judge_delay(process, process->kv.created_us, UINT64_MAX);
    if (verdict == VERDICT_LATE) {
        const struct breakage *breakage = &process->world->breakage;
        violate(process->world, KV_AVAILABLE, NO_SUBJECTS, "%s of %s: %s, %s a synced file, is not synced since %.3f s",
                breakage->name, breakage->victim->name, process->name, process->kv.has_synced_file ? "with" : "without",
                seconds(process->kv.created_us));
    }
    return verdict != VERDICT_OPEN;
}

/* A member that is not synced still gets writes, and a stalled member still gets the reserved keys. */
static bool check_writes(struct process *reader, struct process *writer, enum key_space space, uint64_t until_us) {
    uint64_t written_us = heartbeats_missing_since(reader, writer, space);
    if (written_us > until_us) {
        return true;
    }
    uint64_t since_us = larger(written_us, reader->kv.created_us);
    uint64_t allowed = bit(EXCEPT_SILENT_SEEDS) | (space == SPACE_ORDINARY ? bit(EXCEPT_STALLED) : 0);
    enum verdict verdict = judge_delay(reader, since_us, allowed);
    if (verdict == VERDICT_LATE) {
        verdict = judge_delay(writer, since_us, bit(EXCEPT_SILENT_SEEDS));
    }
    if (verdict == VERDICT_LATE) {
        const struct breakage *breakage = &reader->world->breakage;
        violate(reader->world, KV_AVAILABLE, NO_SUBJECTS, "%s of %s: %s lacks the %s key that %s wrote at %.3f s",
                breakage->name, breakage->victim->name, reader->name, space == SPACE_ORDINARY ? "ordinary" : "reserved",
                writer->name, seconds(written_us));
    }
    return verdict != VERDICT_OPEN;
}

static bool check_member(struct process *process, uint64_t until_us) {
    bool is_known = check_synced(process);
    FOR_EACH_PROCESS(process->world, writer) {
        for (enum key_space space = 0; space < SPACE_COUNT && is_healthy(writer); space++) {
            is_known &= check_writes(process, writer, space, until_us);
        }
    }
    return is_known;
}

bool available_check(struct world *world, uint64_t until_us) {
    bool is_known = world->now_us >= until_us;
    FOR_EACH_PROCESS(world, process) {
        if (is_healthy(process)) {
            note_exceptions(process);
        }
    }
    FOR_EACH_PROCESS(world, process) {
        is_known &= !is_healthy(process) || check_member(process, until_us);
    }
    FOR_EACH_PROCESS(world, process) {
        if (is_known && is_healthy(process)) {
            count_check(world, KV_AVAILABLE);
            world->result->coverage.exceptions[process->kv.available.needed]++;
        }
    }
    return is_known;
}
