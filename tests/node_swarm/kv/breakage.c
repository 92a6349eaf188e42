/* Has one function for each kind of breakage, and the schedule of the phase. */
#include "breakage.h"

#include <inttypes.h>

#include "faults.h"
#include "node_swarm/world.h"

#define FOREVER_US SELKIE_S(3600)
#define CHECK_EVERY_US SELKIE_MS(500)
#define SYNCED_ALONE_US SELKIE_S(17) /* a member that starts this much earlier is synced before the others start */

enum { STORES_WANTED_MAX = 4, NEWCOMERS_MAX = 2, FILLED_LIMIT_MAX = 64 << 10 };

bool breakage_is_healthy(const struct world *world, const struct machine *machine) {
    const struct breakage *breakage = &world->breakage;
    return machine != breakage->victim || breakage->scope == BREAKS_PATH || breakage->scope == BREAKS_START;
}

/* Returns a machine that runs a store, and often the oldest member, which is the root of the tree. */
static struct machine *draw_store(struct world *world, const struct machine *except) {
    bool wants_oldest = draw_chance(&world->breakage.draw, 65);
    struct machine *chosen = NULL;
    uint64_t lowest = NEVER;
    FOR_EACH_PROCESS(world, process) {
        uint64_t rank = wants_oldest ? kv_generation(process) : draw_number(&world->breakage.draw);
        if (process->kv.keys != NULL && process->machine != except && rank <= lowest) {
            lowest = rank;
            chosen = process->machine;
        }
    }
    return chosen;
}

static struct fault fault_of(struct world *world, struct machine *machine) {
    return (struct fault){world, &world->breakage.draw, machine, machine->process, world->now_us + FOREVER_US};
}

/* ---- The network ---- */

/* Impairs one path of the victim or all its paths, in either or both directions. */
static void impair(const struct fault *fault, enum impairment_kind kind, uint32_t amount) {
    uint64_t victim = bit(fault->machine->index), others = (bit(MACHINES_MAX) - 1) & ~victim;
    if (fault->world->breakage.scope == BREAKS_PATH) {
        others = bit(draw_store(fault->world, fault->machine)->index);
    }
    uint32_t directions = draw_below(fault->draw, 3);
    if (directions != 0) {
        fault_impair(fault, victim, others, kind, amount);
    }
    if (directions != 1) {
        fault_impair(fault, others, victim, kind, amount);
    }
}

static void cut_links(const struct fault *fault) {
    impair(fault, LINK_CUT, 1);
}

static void drop_large_packets(const struct fault *fault) {
    impair(fault, LINK_MTU, (uint32_t)draw_between(fault->draw, 300, fault->world->plan->max_datagram_size - 50));
}

static void drop_many_packets(const struct fault *fault) {
    impair(fault, LINK_LOSS, (uint32_t)draw_between(fault->draw, 30, 90));
}

/* ---- The process ---- */

/* action.number is the longest pause. */
static void pause_again(struct world *world, const struct action *action) {
    struct fault fault = fault_of(world, world->breakage.victim);
    fault.until_us = world->now_us + draw_between(fault.draw, action->number / 2, action->number);
    (void)inject_pause(&fault);
    world_schedule(world, fault.until_us + draw_between(fault.draw, SELKIE_MS(10), SELKIE_S(1)), *action);
}

static void begin_pauses(const struct fault *fault) {
    uint64_t longest_us = SELKIE_S(DRAW_ONE_OF(fault->draw, 1, 3, 6, 20));
    pause_again(fault->world, &(struct action){.run = pause_again, .number = longest_us});
}

/* action.number is the longest time between two crashes. */
static void crash_again(struct world *world, const struct action *action) {
    const struct fault fault = fault_of(world, world->breakage.victim);
    if (fault_end_process(&fault, "is killed in a crash loop", true)) {
        process_start_at(world, fault.machine, world->now_us + draw_between(fault.draw, 1000, action->number / 2));
    }
    world_schedule(world, world->now_us + draw_between(fault.draw, action->number / 2, action->number), *action);
}

static void begin_crash_loop(const struct fault *fault) {
    uint64_t longest_us = SELKIE_MS(DRAW_ONE_OF(fault->draw, 1500, 4000, 10000));
    crash_again(fault->world, &(struct action){.run = crash_again, .number = longest_us});
}

static void fail_allocations(const struct fault *fault) {
    (void)inject_failing_allocations(fault);
}

/* ---- The disk ---- */

static bool has_file(const struct machine *machine) {
    return machine->kv_disk.current.written.size > 0;
}

static bool has_backup(const struct machine *machine) {
    return machine->kv_disk.backup.written.size > 0;
}

static void fill_disk(const struct fault *fault) {
    (void)inject_failing_writes(fault);
}

static void hang_disk(const struct fault *fault) {
    fault->machine->kv_disk.fails_until_us = fault->until_us;
    fault->machine->kv_disk.hangs = true;
}

static void damage_file(const struct fault *fault) {
    size_t size = fault->machine->kv_disk.current.written.size;
    kv_disk_damage(fault->world, fault->machine, draw_between(fault->draw, 0, size - 1));
}

static void append_zeros(const struct fault *fault) {
    static const unsigned char zeros[4096];
    struct kv_file_copy *file = &fault->machine->kv_disk.current;
    kv_file_copy_append(file, zeros, draw_between(fault->draw, 1, sizeof zeros));
    file->may_be_torn = true;
}

static void restore_old_file(const struct fault *fault) {
    kv_disk_replace(fault->world, fault->machine, &fault->machine->kv_disk.backup);
}

static bool can_outlast_tombstones(const struct machine *machine) {
    return has_file(machine) && machine->process->world->plan->kv.lasting_tombstone_us != 0;
}

/* Takes a backup whose entries are then deleted, and waits until their tombstones are collected. */
static void outlast_tombstones(const struct fault *fault) {
    struct world *world = fault->world;
    kv_file_copy_set(world, &fault->machine->kv_disk.backup, &fault->machine->kv_disk.current);
    kv_workload_delete_all(world);
    world_run_until(world, world->now_us + world->plan->kv.lasting_tombstone_us + SELKIE_S(1));
}

static void delete_file(const struct fault *fault) {
    kv_disk_truncate(fault->world, fault->machine, 0);
}

/* ---- The settings ---- */

static void set_limit(const struct fault *fault, uint64_t limit) {
    trace(fault->world, TOPIC_FAULTS, NULL, "%s gets a limit of %" PRIu64 " bytes", fault->machine->name, limit);
    fault->world->breakage.plan.machines[fault->machine->index].kv_size = limit;
}

static void lower_limit(const struct fault *fault) {
    set_limit(fault, SELKIE_KV_SIZE_MIN);
}

static bool has_small_store(const struct machine *machine) {
    return machine->plan->kv_size <= FILLED_LIMIT_MAX;
}

/* The victim will write so much that members with its former limit are full, or stall. */
static void raise_limit(const struct fault *fault) {
    uint64_t limit = fault->machine->plan->kv_size;
    fault->world->heartbeats.ballast_due = draw_between(fault->draw, limit, 3 * limit);
    set_limit(fault, SELKIE_KV_SIZE_DEFAULT);
}

static void set_stale_seed(const struct fault *fault) {
    struct machine *machine = fault->machine;
    unsigned address = machine->address;
    network_assign_address(fault->world, machine);
    machine->only_seed = network_inet(fault->world, machine->address);
    machine->address = address;
    if (draw_chance(fault->draw, 50)) {
        machine->snapshot.size = 0;
        delete_file(fault);
    }
}

/* ---- The schedule ---- */

static const struct breakage_kind {
    const char *name;
    unsigned weight; /* 1 to 4 */
    enum breakage_scope scope;
    void (*while_running)(const struct fault *fault);
    void (*while_stopped)(const struct fault *fault);
    bool (*is_possible)(const struct machine *victim); /* NULL: always */
} kinds[] = {
    {"cut-path", 3, BREAKS_PATH, cut_links, NULL, NULL},
    {"small-mtu-path", 2, BREAKS_PATH, drop_large_packets, NULL, NULL},
    {"lossy-path", 1, BREAKS_PATH, drop_many_packets, NULL, NULL},
    {"cut-machine", 1, BREAKS_TRAFFIC, cut_links, NULL, NULL},
    {"small-mtu-machine", 4, BREAKS_TRAFFIC, drop_large_packets, NULL, NULL},
    {"lossy-machine", 2, BREAKS_TRAFFIC, drop_many_packets, NULL, NULL},
    {"pauses", 2, BREAKS_TRAFFIC, begin_pauses, NULL, NULL},
    {"crash-loop", 2, BREAKS_TRAFFIC, begin_crash_loop, NULL, NULL},
    {"failing-allocations", 2, BREAKS_TRAFFIC, fail_allocations, NULL, NULL},
    {"full-disk", 1, BREAKS_STORE, fill_disk, NULL, has_file},
    {"hanging-disk", 1, BREAKS_STORE, hang_disk, NULL, has_file},
    {"small-limit", 2, BREAKS_STORE, NULL, lower_limit, NULL},
    {"large-limit", 4, BREAKS_STORE, NULL, raise_limit, has_small_store},
    {"foreign-file", 2, BREAKS_START, NULL, kv_faults_install_foreign_file, has_file},
    {"damaged-file", 1, BREAKS_START, NULL, damage_file, has_file},
    {"zero-tailed-file", 1, BREAKS_START, NULL, append_zeros, has_file},
    {"old-file", 2, BREAKS_START, NULL, restore_old_file, has_backup},
    {"expired-file", 4, BREAKS_START, outlast_tombstones, restore_old_file, can_outlast_tombstones},
    {"missing-file", 1, BREAKS_START, NULL, delete_file, has_file},
    {"stale-seed", 1, BREAKS_START, NULL, set_stale_seed, NULL},
};

_Static_assert(COUNT_OF(kinds) == BREAKAGE_KIND_COUNT, "BREAKAGE_KIND_COUNT is the size of this table");

const char *breakage_name(unsigned kind) {
    return kinds[kind].name;
}

/* A broken path needs a third store that can relay. */
static const struct breakage_kind *draw_kind(struct breakage *breakage, unsigned store_count) {
    for (;;) {
        const struct breakage_kind *kind = &kinds[draw_below(&breakage->draw, BREAKAGE_KIND_COUNT)];
        if (draw_chance(&breakage->draw, 25 * kind->weight) && (kind->scope != BREAKS_PATH || store_count > 2) &&
            (kind->is_possible == NULL || kind->is_possible(breakage->victim))) {
            return kind;
        }
    }
}

/* Many runs have too few stores for a tree. Returns the new number of stores. */
static unsigned add_stores(struct world *world, const struct machine_plan *like) {
    unsigned count = 0, wanted = DRAW_ONE_OF(&world->breakage.draw, 2, 3, 3, STORES_WANTED_MAX);
    FOR_EACH_PROCESS(world, process) {
        count += process->kv.keys != NULL;
    }
    for (; count < wanted && world->plan->machine_count < MACHINES_MAX; count++) {
        (void)world_add_machine(world, &world->breakage.plan, like, world->now_us);
    }
    return count;
}

/* Returns when the last one starts. */
static uint64_t add_newcomers(struct world *world, const struct machine_plan *like, uint64_t from_us) {
    struct draw *draw = &world->breakage.draw;
    unsigned count = DRAW_ONE_OF(draw, 0, 0, 0, 1, 1, NEWCOMERS_MAX);
    for (; count > 0 && world->plan->machine_count < MACHINES_MAX; count--) {
        from_us += draw_between(draw, 0, SELKIE_S(3));
        struct machine *machine = world_add_machine(world, &world->breakage.plan, like, from_us);
        count_situation(world, BREAKAGE_WITH_NEWCOMER);
        if (draw_chance(draw, 20)) {
            trace(world, TOPIC_FAULTS, NULL, "the only seed of %s is %s", machine->name, world->breakage.victim->name);
            machine->only_seed = network_inet(world, world->breakage.victim->address);
        }
    }
    return from_us;
}

static void restart(struct process *process, bool loses_power, uint64_t start_us) {
    struct world *world = process->world;
    trace(world, TOPIC_FAULTS, process, loses_power ? "loses power" : "is killed");
    process->machine->refuses_datagrams = !loses_power;
    process_end(process);
    if (loses_power) {
        kv_disk_crash(world, process->machine);
    }
    process_start_at(world, process->machine, start_us);
}

/* The victim often starts first, and so is the oldest member. Returns when the others begin to start. */
static uint64_t restart_all(struct world *world) {
    struct draw *draw = &world->breakage.draw;
    bool loses_power = draw_chance(draw, 30);
    uint64_t lead_us = DRAW_ONE_OF(draw, 0, 0, SELKIE_S(1), SELKIE_S(1), SELKIE_S(1), SYNCED_ALONE_US);
    count_situation(world, BREAKAGE_WITH_RESTART);
    FOR_EACH_PROCESS(world, process) {
        uint64_t from_us = world->now_us + (process->machine == world->breakage.victim ? 0 : lead_us);
        restart(process, loses_power, from_us + draw_between(draw, 1000, SELKIE_S(1)));
    }
    return world->now_us + lead_us;
}

/* Returns when the healthy machines begin to start again, or now. */
static uint64_t inject_breakage(struct world *world, unsigned store_count) {
    struct breakage *breakage = &world->breakage;
    breakage->victim = draw_store(world, NULL);
    const struct breakage_kind *kind = draw_kind(breakage, store_count);
    const struct fault fault = fault_of(world, breakage->victim);
    breakage->name = kind->name;
    breakage->scope = kind->scope;
    world->result->coverage.breakages[kind - kinds]++;
    trace(world, TOPIC_FAULTS, fault.process, "BREAKS for good: %s", kind->name);
    if (kind->while_running != NULL) {
        kind->while_running(&fault);
        world_run_until(world, world->now_us + draw_between(fault.draw, 0, SELKIE_S(3)));
    }
    uint64_t start_us = world->now_us;
    bool has_numbers = world->process_count + world->plan->machine_count + NEWCOMERS_MAX < PROCESSES_MAX;
    if (draw_chance(fault.draw, 60) && has_numbers) {
        start_us = restart_all(world);
    } else if (kind->while_stopped != NULL) {
        restart(fault.process, false, start_us + draw_between(fault.draw, 1000, SELKIE_S(1)));
    }
    if (kind->while_stopped != NULL) {
        kind->while_stopped(&fault);
    }
    return start_us;
}

static void begin_phase(struct world *world) {
    trace(world, TOPIC_FAULTS, NULL, "the operator goes home, and the heartbeats begin");
    world->phase = PHASE_BREAKAGE;
    world->outsider.until_us = 0;
    world->breakage.plan = *world->plan;
    world->plan = &world->breakage.plan;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        world->machines[i].plan = &world->plan->machines[i];
    }
}

void breakage_run(struct world *world) {
    struct draw *draw = &world->breakage.draw;
    *draw = draw_stream(world->plan->seed, STREAM_BREAKAGE);
    const struct machine *model = draw_store(world, NULL);
    if (model == NULL || world->process_count + STORES_WANTED_MAX + NEWCOMERS_MAX > PROCESSES_MAX ||
        world->network.address_count + STORES_WANTED_MAX + NEWCOMERS_MAX > ADDRESSES_MAX) {
        return;
    }
    const struct machine_plan like = *model->plan;
    begin_phase(world);
    unsigned store_count = add_stores(world, &like);
    heartbeats_start(world, store_count + NEWCOMERS_MAX);
    world_run_until(world, world->now_us + SELKIE_S(1));

    /* Most runs are short, to save time. Some outlast the minute for which a member avoids a bad parent. */
    uint64_t until_us = add_newcomers(world, &like, inject_breakage(world, store_count));
    until_us += draw_chance(draw, 4) ? SELKIE_S(75) : SELKIE_S(4);
    do {
        world_run_until(world, world->now_us + CHECK_EVERY_US);
    } while (!world->is_stuck && !available_check(world, until_us));
    if (guest != NULL) {
        guest->finish_breakage(world);
    }
}
