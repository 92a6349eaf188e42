/* Injects faults at random times. No schedule is scripted, but the dice are loaded: faults prefer the leader and the
 * machine of the latest fault, come in quick succession, and often last about as long as a lease or a failure
 * detection. */
#include "faults.h"

#include <inttypes.h>
#include <string.h>

#include "node_swarm/kv/faults.h"
#include "workload.h"
#include "world.h"

#include "common/node_calls.h"
#include "node/false_leave.h"

/* The limits that section 36 of docs/protocol/elections.md assumes: monotonic clocks run within 3 % of real time, and
 * wall clocks count as right if they are within 3 s of each other. */
enum { CLOCK_RATE_MIN = 970000, CLOCK_RATE_MAX = 1030000, WALL_CLOCK_TOLERANCE_MS = 1500 };

#define HOUR_MS UINT64_C(3600000)
#define YEAR_MS (HOUR_MS * 24 * 365)

/* ---- Dice ---- */

static uint64_t draw_end(struct world *world) {
    static const uint32_t ranges_ms[][2] = {{1, 300}, {300, 2500}, {2500, 4500}, {4500, 10000}, {8000, 20000}};
    /* Elections need a quorum, which many long faults at once would never leave. Long leases need long faults. */
    const bool stays_short = world->plan->focus == FOCUS_ELECTIONS && !world->plan->has_leases;
    uint32_t range_count = stays_short ? 3 : COUNT_OF(ranges_ms);
    const uint32_t *range_ms = ranges_ms[draw_below(&world->fault_draw, range_count)];
    uint64_t end_us = world->now_us + draw_between(&world->fault_draw, SELKIE_MS(range_ms[0]), SELKIE_MS(range_ms[1]));
    uint64_t last_us =
        world->plan->faults_until_us > world->now_us ? world->plan->faults_until_us : world->now_us + 1000;
    return end_us < last_us ? end_us : last_us;
}

static struct machine *draw_machine(struct world *world) {
    return &world->machines[draw_below(&world->fault_draw, world->plan->machine_count)];
}

struct machine *fault_draw_other_machine(const struct fault *fault) {
    unsigned count = fault->world->plan->machine_count;
    return &fault->world->machines[(fault->machine->index + 1 + draw_below(fault->draw, count - 1)) % count];
}

static struct machine *draw_victim(struct world *world) {
    const struct process *leader = world->leaders.latest;
    uint32_t percentile = draw_below(&world->fault_draw, 100);
    if (percentile < 40 && leader != NULL) {
        return leader->machine;
    }
    return percentile >= 80 && world->involved != NULL ? world->involved : draw_machine(world);
}

static uint64_t all_machines(const struct fault *fault) {
    return bit(fault->world->plan->machine_count) - 1;
}

/* Returns a set of machines with the victim, and without at least one other machine. */
static uint64_t draw_side(const struct fault *fault) {
    uint64_t side = draw_chance(fault->draw, 50) ? 0 : draw_number(fault->draw) & all_machines(fault);
    return (side | bit(fault->machine->index)) & ~bit(fault_draw_other_machine(fault)->index);
}

/* ---- Processes ---- */

bool faults_can_end_process(const struct world *world) {
    return world->process_count + MACHINES_MAX < PROCESSES_MAX;
}

void faults_schedule_restart(struct world *world, struct machine *machine) {
    process_start_at(world, machine, draw_end(world));
}

bool fault_end_process(const struct fault *fault, const char *how, bool machine_stays_up) {
    if (fault->process == NULL || !faults_can_end_process(fault->world)) {
        return false;
    }
    trace(fault->world, TOPIC_FAULTS, fault->process, "%s", how);
    fault->machine->refuses_datagrams = machine_stays_up;
    process_end(fault->process);
    if (!machine_stays_up) {
        kv_disk_crash(fault->world, fault->machine);
    }
    return true;
}

bool fault_restart_process(const struct fault *fault, const char *how, bool machine_stays_up) {
    bool ended = fault_end_process(fault, how, machine_stays_up);
    if (ended) {
        faults_schedule_restart(fault->world, fault->machine);
    }
    return ended;
}

static bool inject_crash(const struct fault *fault) {
    return fault_restart_process(fault, "crashes with its machine", false);
}

static bool inject_kill(const struct fault *fault) {
    bool drains = process_is_responsive(fault->process) && faults_can_end_process(fault->world) &&
                  draw_chance(fault->draw, 30) && kv_disk_drain(fault->process);
    return fault_restart_process(fault, drains ? "writes its store's file, and stops" : "is killed", true);
}

static bool inject_mass_restart(const struct fault *fault) {
    uint64_t spared = draw_chance(fault->draw, 70) ? draw_side(fault) : 0;
    bool any = false;
    FOR_EACH_PROCESS(fault->world, process) {
        const struct fault one = {fault->world, fault->draw, process->machine, process, 0};
        if ((spared & bit(one.machine->index)) == 0 && fault_end_process(&one, "is killed in a mass restart", true)) {
            process_start_at(one.world, one.machine, one.world->now_us + draw_between(one.draw, 1000, SELKIE_MS(300)));
            any = true;
        }
    }
    return any;
}

static bool inject_lost_snapshot(const struct fault *fault) {
    if (!fault_restart_process(fault, "is killed, and its snapshot is deleted", true)) {
        return false;
    }
    fault->machine->snapshot.size = 0;
    fault->world->leaders.snapshot_was_wrong = true;
    return true;
}

static bool inject_old_snapshot(const struct fault *fault) {
    struct machine *machine = fault->machine;
    if (machine->backup.size == 0 ||
        !fault_restart_process(fault, "is killed, and an old snapshot is restored", true)) {
        return false;
    }
    snapshot_set(&machine->snapshot, machine->backup.bytes, machine->backup.size);
    fault->world->leaders.snapshot_was_wrong = true;
    return true;
}

static bool has_free_address(const struct fault *fault) {
    return fault->world->network.address_count < ADDRESSES_MAX;
}

static bool inject_new_address(const struct fault *fault) {
    if (!has_free_address(fault) ||
        !fault_restart_process(fault, "is killed, and its machine gets a new address", true)) {
        return false;
    }
    network_assign_address(fault->world, fault->machine);
    return true;
}

/* Enough machines remain for a cluster and for a quorum, so the liveness invariants still apply. */
static bool inject_lost_machine(const struct fault *fault) {
    const struct plan *plan = fault->world->plan;
    unsigned machines = 0, candidates = 0;
    for (unsigned i = 0; i < plan->machine_count; i++) {
        bool remains = i != fault->machine->index && !fault->world->machines[i].is_lost;
        machines += remains;
        candidates += remains && plan->machines[i].is_candidate;
    }
    if (machines < 2 || candidates == 0 || candidates < plan->quorum ||
        !fault_end_process(fault, "is gone for good", false)) {
        return false;
    }
    fault->machine->is_lost = true;
    fault->machine->kv_disk.lost_us = fault->world->now_us;
    return true;
}

static bool inject_leave(const struct fault *fault) {
    if (!process_can_call(fault->process) || !faults_can_end_process(fault->world)) {
        return false;
    }
    trace(fault->world, TOPIC_FAULTS, fault->process, "leaves");
    process_leave(fault->process, draw_between(fault->draw, SELKIE_MS(100), SELKIE_S(5)));
    return true;
}

static bool inject_move(const struct fault *fault) {
    if (!process_can_call(fault->process) || !has_free_address(fault)) {
        return false;
    }
    process_move(fault->process);
    return true;
}

bool inject_pause(const struct fault *fault) {
    if (!process_is_responsive(fault->process)) {
        return false;
    }
    trace(fault->world, TOPIC_FAULTS, fault->process, "is paused until %.3f", seconds(fault->until_us));
    fault->process->paused_until_us = fault->until_us;
    return true;
}

/* ---- Operators ---- */

bool inject_force_leave(const struct fault *fault) {
    struct process *caller = fault_draw_other_machine(fault)->process;
    const struct selkie_inet victim = network_inet(fault->world, fault->machine->address);
    if (!process_can_call(caller)) {
        return false;
    }
    trace(fault->world, TOPIC_FAULTS, caller, "declares that %s left",
          network_name(fault->world, fault->machine->address));
    fault->machine->declared_left_us = fault->world->now_us;
    int error = announce_false_leave(caller->node, &victim);
    process_after_call(caller);
    return error == 0;
}

static void restore_candidate(struct world *world, const struct action *action) {
    struct process *process = action->process;
    if (process->node == NULL || process->is_leaving) {
        return;
    }
    if (!process_is_responsive(process) || vote_in(process->node, ELECTION, world->plan->quorum) != 0) {
        world_schedule(world, world->now_us + SELKIE_MS(100), *action);
        return;
    }
    trace(world, TOPIC_FAULTS, process, "is a candidate again");
    process_after_call(process);
}

static bool inject_step_down(const struct fault *fault) {
    if (!process_can_call(fault->process) || !fault->machine->plan->is_candidate) {
        return false;
    }
    trace(fault->world, TOPIC_FAULTS, fault->process, "stops being a candidate");
    int error = selkie_node_leave_election(fault->process->node, ELECTION);
    process_after_call(fault->process);
    world_schedule(fault->world, fault->until_us, (struct action){.run = restore_candidate, .process = fault->process});
    return error == 0;
}

static bool inject_raise_term(const struct fault *fault) {
    struct process *process = fault->process;
    if (!process_can_call(process)) {
        return false;
    }
    /* A term in the future is as bad for later terms as a wall clock that is ahead. */
    bool is_in_future = draw_chance(fault->draw, 50);
    uint64_t term = SELKIE_MS(WALL_CLOCK_START_MS) + fault->world->now_us - SELKIE_MS(WALL_CLOCK_TOLERANCE_MS);
    term += is_in_future ? draw_between(fault->draw, 0, SELKIE_S(100)) : 0;
    fault->world->leaders.wall_clock_was_wrong |= is_in_future;
    trace(fault->world, TOPIC_FAULTS, process, "raises the term above %" PRIu64, term);
    if (selkie_node_raise_election_term(process->node, ELECTION, term) != 0) {
        return false;
    }
    leader_on_raised_term(process, PLAIN, term);
    process_after_call(process);
    return true;
}

enum rotation_stage { ADD_KEY, USE_KEY, REMOVE_KEY, ROTATION_STAGE_COUNT };

/* Changes the keys of a machine's node and key file. Returns false if it has to be tried again. */
static bool rotate_machine(struct world *world, struct machine *machine, enum rotation_stage stage) {
    static int (*const calls[])(selkie_node *, const unsigned char *) = {selkie_node_add_key, selkie_node_use_key,
                                                                         selkie_node_remove_key};
    uint32_t new_key = world->rotations, old_key = new_key - 1;
    if (machine->process != NULL && !process_is_responsive(machine->process)) {
        return false;
    }
    machine->keys[0] = stage == ADD_KEY ? old_key : new_key;
    machine->keys[1] = stage == ADD_KEY ? new_key : old_key;
    machine->key_count = stage == REMOVE_KEY ? 1 : 2;
    unsigned char key[SELKIE_KEY_SIZE];
    process_make_key(stage == REMOVE_KEY ? old_key : new_key, key);
    return machine->process == NULL || calls[stage](machine->process->node, key) == 0;
}

/* action.number counts the steps: each stage visits all machines. */
static void continue_rotation(struct world *world, const struct action *action) {
    uint64_t count = world->plan->machine_count, step = action->number;
    step += rotate_machine(world, &world->machines[step % count], (enum rotation_stage)(step / count));
    if (step < ROTATION_STAGE_COUNT * count) {
        world_schedule(world, world->now_us + draw_between(&world->fault_draw, 1, SELKIE_MS(400)),
                       (struct action){.run = continue_rotation, .number = step});
        return;
    }
    trace(world, TOPIC_FAULTS, NULL, "the key rotation is complete");
    count_situation(world, KEY_ROTATED);
    world->is_rotating = false;
}

bool inject_key_rotation(const struct fault *fault) {
    struct world *world = fault->world;
    if (!world->plan->is_encrypted || world->is_rotating || world->operator_state.pass != NULL ||
        !operator_has_key(world)) {
        return false;
    }
    trace(world, TOPIC_FAULTS, NULL, "a key rotation begins");
    world->is_rotating = true;
    world->rotations++;
    world_schedule(world, world->now_us, (struct action){.run = continue_rotation});
    return true;
}

/* ---- The network ---- */

static const char *name_machines(uint64_t machines, char text[MACHINES_MAX + 1]) {
    size_t length = 0;
    for (unsigned i = 0; i < MACHINES_MAX; i++) {
        if ((machines & bit(i)) != 0) {
            text[length++] = (char)('a' + i);
        }
    }
    text[length] = '\0';
    return text;
}

void fault_impair(const struct fault *fault, uint64_t from, uint64_t to, enum impairment_kind kind, uint32_t amount) {
    static const char *const texts[] = {"cut", "loss in %", "duplicates in %", "delay in us up to", "MTU"};
    char from_text[MACHINES_MAX + 1], to_text[MACHINES_MAX + 1];
    trace(fault->world, TOPIC_FAULTS, NULL, "links %s -> %s until %.3f: %s %.0" PRIu32, name_machines(from, from_text),
          name_machines(to, to_text), seconds(fault->until_us), texts[kind], kind == LINK_CUT ? 0 : amount);
    for (unsigned i = 0; i < MACHINES_MAX; i++) {
        for (unsigned j = 0; j < MACHINES_MAX; j++) {
            if (i != j && (from & bit(i)) != 0 && (to & bit(j)) != 0) {
                struct impairment *link = &fault->world->network.links[i][j][kind];
                *link =
                    (struct impairment){fault->until_us > link->until_us ? fault->until_us : link->until_us, amount};
            }
        }
    }
}

static void cut_both_ways(const struct fault *fault, uint64_t one, uint64_t other) {
    fault_impair(fault, one, other, LINK_CUT, 1);
    fault_impair(fault, other, one, LINK_CUT, 1);
}

/* Impairs all links, those from the victim, or those to the victim. */
static bool impair_some_links(const struct fault *fault, enum impairment_kind kind, uint32_t least, uint32_t most) {
    uint64_t all = all_machines(fault), victim = bit(fault->machine->index);
    uint32_t choice = draw_below(fault->draw, 3);
    uint32_t amount = (uint32_t)draw_between(fault->draw, least, most);
    fault_impair(fault, choice == 1 ? victim : all, choice == 2 ? victim : all, kind, amount);
    return true;
}

bool inject_partition(const struct fault *fault) {
    uint64_t side = draw_side(fault);
    cut_both_ways(fault, side, all_machines(fault) & ~side);
    return true;
}

static bool inject_one_way_partition(const struct fault *fault) {
    uint64_t side = draw_side(fault);
    uint64_t from = draw_chance(fault->draw, 50) ? side : all_machines(fault) & ~side;
    fault_impair(fault, from, all_machines(fault) & ~from, LINK_CUT, 1);
    return true;
}

/* Two sides cannot reach each other, but both reach the bridge. */
static bool inject_bridged_partition(const struct fault *fault) {
    uint64_t bridge = bit(fault_draw_other_machine(fault)->index);
    uint64_t side = draw_side(fault) & ~bridge, other_side = all_machines(fault) & ~side & ~bridge;
    if (other_side == 0) {
        return false;
    }
    cut_both_ways(fault, side, other_side);
    return true;
}

static bool inject_loss(const struct fault *fault) {
    return impair_some_links(fault, LINK_LOSS, 2, 60);
}

static bool inject_duplicates(const struct fault *fault) {
    return impair_some_links(fault, LINK_DUPLICATES, 10, 100);
}

static bool inject_reordering(const struct fault *fault) {
    return impair_some_links(fault, LINK_DELAY, 1000,
                             draw_chance(fault->draw, 50) ? SELKIE_MS(200) : LINK_DELAY_MAX_US);
}

static bool inject_small_mtu(const struct fault *fault) {
    return impair_some_links(fault, LINK_MTU, 300, fault->world->plan->max_datagram_size - 1);
}

static void replay_datagram(struct world *world, const struct action *action) {
    (void)action;
    replay_recorded_datagram(world);
}

static bool inject_replay(const struct fault *fault) {
    struct world *world = fault->world;
    if (!world->plan->is_encrypted) {
        return false; /* replay protection needs a key */
    }
    trace(world, TOPIC_FAULTS, NULL, "datagrams are replayed until %.3f", seconds(fault->until_us));
    for (unsigned i = 0; i < 40; i++) {
        world_schedule(world, draw_between(fault->draw, world->now_us, fault->until_us),
                       (struct action){.run = replay_datagram});
    }
    return true;
}

/* ---- Clocks ---- */

static int64_t draw_clock_error_ms(const struct fault *fault, uint64_t range_ms) {
    return (int64_t)draw_between(fault->draw, 0, 2 * range_ms) - (int64_t)range_ms;
}

/* Only a store with host.wall_clock notices this at once, so the fault usually comes with a restart. */
static void set_wall_clock(const struct fault *fault, struct machine *machine, int64_t error_ms) {
    struct world *world = fault->world;
    if (machine->process != NULL) {
        kv_before_clock_step(machine->process);
    }
    machine->wall_clock_error_ms = error_ms;
    if (machine->process != NULL) {
        kv_history_on_clock(machine->process);
    }
    world->wrong_clock = machine;
    world->leaders.wall_clock_was_wrong |= imaxabs(error_ms) > WALL_CLOCK_TOLERANCE_MS;
    trace(world, TOPIC_FAULTS, NULL, "the wall clock of %s is off by %" PRId64 " ms", machine->name, error_ms);
    if (draw_chance(fault->draw, machine->plan->has_wall_clock ? 50 : 70)) {
        const struct fault aimed = {world, fault->draw, machine, machine->process, fault->until_us};
        (void)fault_restart_process(&aimed, "is killed", true);
    }
}

static bool inject_wrong_clock(const struct fault *fault) {
    uint64_t range_ms = DRAW_ONE_OF(fault->draw, WALL_CLOCK_TOLERANCE_MS, WALL_CLOCK_TOLERANCE_MS, 60000, 86400000);
    set_wall_clock(fault, fault->machine, draw_clock_error_ms(fault, range_ms));
    return true;
}

/* Often the same clock is set again, or corrected. Sometimes two members share a clock, as on one host. */
static bool inject_clock_far_off(const struct fault *fault) {
    struct machine *machine = fault->machine;
    if (fault->world->wrong_clock != NULL && draw_chance(fault->draw, 60)) {
        machine = fault->world->wrong_clock;
    }
    uint64_t range_ms = draw_chance(fault->draw, 50) ? 3 * HOUR_MS : 50 * YEAR_MS;
    bool is_corrected = machine->wall_clock_error_ms != 0 && draw_chance(fault->draw, 50);
    int64_t error_ms = is_corrected ? 0 : draw_clock_error_ms(fault, range_ms);
    if (draw_chance(fault->draw, 25)) {
        set_wall_clock(fault, fault_draw_other_machine(fault), error_ms);
    }
    set_wall_clock(fault, machine, error_ms);
    return true;
}

/* The worst case for a lease is a slow leader among fast voters. Clocks keep their rates when the faults end. */
static bool inject_clock_drift(const struct fault *fault) {
    struct world *world = fault->world;
    world->kv.clocks_drift = true;
    bool is_worst_case = draw_chance(fault->draw, 60);
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        struct clock *clock = &world->machines[i].clock;
        uint64_t extreme_rate = i == fault->machine->index ? CLOCK_RATE_MIN : CLOCK_RATE_MAX;
        uint64_t rate = is_worst_case ? extreme_rate : draw_between(fault->draw, CLOCK_RATE_MIN, CLOCK_RATE_MAX);
        *clock = (struct clock){clock_local_time(clock, world->now_us), world->now_us, rate};
        trace(world, TOPIC_FAULTS, NULL, "the clock of %s runs at %.4f", world->machines[i].name, seconds(rate));
    }
    return true;
}

/* ---- Load ---- */

static bool inject_slow_receiver(const struct fault *fault) {
    static const uint32_t paces_ms[] = {50, 300, 1000, 3000, 60000};
    struct machine *machine = fault->machine;
    if (machine->plan->confirm_within_us == 0) {
        return false;
    }
    machine->slow_pace_us = SELKIE_MS(paces_ms[draw_below(fault->draw, COUNT_OF(paces_ms))]);
    machine->slow_until_us = draw_chance(fault->draw, 50) ? fault->until_us : fault->world->plan->faults_until_us;
    trace(fault->world, TOPIC_FAULTS, NULL, "%s confirms one message every %.3f s until %.3f", machine->name,
          seconds(machine->slow_pace_us), seconds(machine->slow_until_us));
    return true;
}

/* Some members send to the victim until their queues are full, often while the victim is slow. */
static bool inject_full_queues(const struct fault *fault) {
    if (fault->machine->plan->role != ROLE_RECEIVER) {
        return false;
    }
    if (draw_chance(fault->draw, 70)) {
        (void)inject_slow_receiver(fault);
    }
    bool any = false;
    FOR_EACH_PROCESS(fault->world, sender) {
        if (process_can_call(sender) && draw_chance(fault->draw, 50)) {
            any |= workload_flood_messages(sender, fault->machine->address);
            fault->world->involved = sender->machine;
        }
    }
    return any;
}

static bool inject_event_storm(const struct fault *fault) {
    return process_can_call(fault->process) && workload_flood_events(fault->process);
}

static bool inject_poison_message(const struct fault *fault) {
    return process_can_call(fault->process) && workload_send_poison(fault->process);
}

bool inject_failing_allocations(const struct fault *fault) {
    struct machine *machine = fault->machine;
    machine->allocations_fail_until_us = fault->until_us;
    machine->allocation_failure_percent = (unsigned)draw_between(fault->draw, 2, 70);
    trace(fault->world, TOPIC_FAULTS, NULL, "%u %% of the allocations on %s fail until %.3f",
          machine->allocation_failure_percent, machine->name, seconds(fault->until_us));
    return true;
}

/* ---- The schedule ---- */

static const struct {
    const char *name;
    unsigned weights[FOCUS_COUNT];             /* 0 to 4 */
    bool (*inject)(const struct fault *fault); /* false: the fault is not possible now */
} kinds[] = {
    {"crash", {1, 1, 2}, inject_crash},
    {"kill", {1, 1, 2}, inject_kill},
    {"mass-restart", {1, 2, 1}, inject_mass_restart},
    {"lost-snapshot", {1, 1, 1}, inject_lost_snapshot},
    {"old-snapshot", {1, 0, 0}, inject_old_snapshot},
    {"new-address", {1, 1, 1}, inject_new_address},
    {"lost-machine", {1, 0, 1}, inject_lost_machine},
    {"leave", {2, 1, 1}, inject_leave},
    {"move", {1, 1, 1}, inject_move},
    {"pause", {3, 2, 2}, inject_pause},
    {"force-leave", {1, 4, 1}, inject_force_leave},
    {"step-down", {1, 2, 0}, inject_step_down},
    {"raise-term", {1, 0, 0}, inject_raise_term},
    {"key-rotation", {1, 0, 1}, inject_key_rotation},
    {"partition", {2, 3, 3}, inject_partition},
    {"one-way-partition", {1, 2, 1}, inject_one_way_partition},
    {"bridged-partition", {2, 4, 2}, inject_bridged_partition},
    {"loss", {1, 2, 1}, inject_loss},
    {"duplicates", {1, 1, 1}, inject_duplicates},
    {"reordering", {1, 3, 1}, inject_reordering},
    {"small-mtu", {1, 0, 1}, inject_small_mtu},
    {"replay", {1, 0, 0}, inject_replay},
    {"wrong-clock", {1, 3, 1}, inject_wrong_clock},
    {"clock-drift", {1, 2, 1}, inject_clock_drift},
    {"slow-receiver", {1, 0, 0}, inject_slow_receiver},
    {"full-queues", {2, 0, 0}, inject_full_queues},
    {"event-storm", {1, 0, 0}, inject_event_storm},
    {"poison-message", {1, 0, 0}, inject_poison_message},
    {"failing-allocations", {1, 1, 3}, inject_failing_allocations},
    {"clock-far-off", {0, 0, 3}, inject_clock_far_off},
    {"long-absence", {0, 0, 3}, inject_long_absence},
    {"long-partition", {0, 0, 2}, inject_long_partition},
    {"lost-file", {0, 0, 1}, inject_lost_file},
    {"truncated-file", {0, 0, 2}, inject_truncated_file},
    {"damaged-file", {0, 0, 1}, inject_damaged_file},
    {"stale-file", {0, 0, 2}, inject_stale_file},
    {"cloned-file", {0, 0, 2}, inject_cloned_file},
    {"foreign-file", {0, 0, 1}, inject_foreign_file},
    {"merged-file", {0, 0, 2}, inject_merged_file},
    {"missed-rotation", {0, 0, 3}, inject_missed_rotation},
    {"power-cut", {0, 0, 2}, inject_power_cut},
    {"failing-writes", {0, 0, 2}, inject_failing_writes},
    {"vm-restore", {0, 0, 2}, inject_vm_restore},
    {"write-burst", {0, 0, 2}, inject_write_burst},
    {"sole-copy", {0, 0, 2}, inject_sole_copy},
    {"full-stores", {0, 0, 3}, inject_full_stores},
    {"migration", {4, 4, 4}, inject_migration},
    {"rollback", {1, 1, 1}, inject_rollback},
    {"reissue", {3, 2, 3}, inject_reissue},
    {"new-authority", {2, 1, 2}, inject_new_authority},
    {"lost-revocations", {2, 2, 2}, inject_lost_revocations},
    {"outsider", {2, 2, 1}, inject_outsider},
};

_Static_assert(COUNT_OF(kinds) == FAULT_KIND_COUNT, "FAULT_KIND_COUNT is the size of this table");

unsigned fault_kind_count(const struct plan *plan) {
    return plan->credentials.is_on ? FAULT_KIND_COUNT : FIRST_CREDENTIAL_FAULT;
}

bool faults_include(const struct plan *plan, const char *name) {
    unsigned kind = 0;
    while (strcmp(kinds[kind].name, name) != 0) {
        kind++;
    }
    return (plan->fault_kinds & bit(kind)) != 0;
}

const char *fault_name(unsigned kind) {
    return kinds[kind].name;
}

unsigned fault_weight(const struct plan *plan, unsigned kind) {
    return kinds[kind].weights[plan->focus];
}

static unsigned draw_kind(struct world *world) {
    for (;;) {
        unsigned kind = draw_below(&world->fault_draw, fault_kind_count(world->plan));
        if ((world->plan->fault_kinds & bit(kind)) != 0 &&
            draw_chance(&world->fault_draw, 25 * fault_weight(world->plan, kind))) {
            return kind;
        }
    }
}

static void inject_fault(struct world *world, const struct action *action) {
    struct draw *draw = &world->fault_draw;
    struct fault fault = {.world = world, .draw = draw, .machine = draw_victim(world)};
    world->involved = fault.machine;
    fault.process = fault.machine->process;
    fault.until_us = draw_end(world);
    unsigned kind = draw_kind(world);
    world->result->coverage.faults[kind] += kinds[kind].inject(&fault);

    uint64_t longest_gap_us = draw_chance(draw, 30) ? SELKIE_MS(100) : 3 * world->plan->fault_every_us;
    uint64_t next_us = world->now_us + draw_between(draw, 0, longest_gap_us);
    if (next_us < world->plan->faults_until_us) {
        world_schedule(world, next_us, *action);
    }
}

void faults_start(struct world *world) {
    world_schedule(world, world->plan->faults_from_us, (struct action){.run = inject_fault});
}

bool faults_have_ended(struct world *world) {
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        if (!world->machines[i].is_lost && !process_can_call(world->machines[i].process)) {
            return false;
        }
    }
    return !world->is_rotating && world->operator_state.pass == NULL &&
           world->now_us >= world->plan->faults_until_us + LINK_DELAY_MAX_US;
}
