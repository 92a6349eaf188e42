/* Runs the drills, and compares the work of the twins; drills.h states the invariants. */
#include "drills.h"

#include <inttypes.h>

#include "node_swarm/workload.h"
#include "node_swarm/world.h"

#define FLUSH_US SELKIE_S(3)
#define IDLE_US SELKIE_S(10)
#define LOAD_US SELKIE_S(3)
#define CUT_US SELKIE_S(2)

enum { WORK_FACTOR = 3, SLACK_DATAGRAMS = 50, SLACK_BYTES = 8 << 10 };
enum { SLACK_SNAPSHOTS = 4, SNAPSHOT_BYTES_PER_MEMBER = 100, SNAPSHOT_BYTES_PER_SIGNATURE = 211 };

/* ---- Drills ---- */

static struct fault draw_fault(struct world *world, uint64_t duration_us) {
    struct draw *draw = &world->drills.draw;
    struct machine *machine = &world->machines[draw_below(draw, world->plan->machine_count)];
    return (struct fault){world, draw, machine, machine->process, world->now_us + duration_us};
}

static void stay_idle(struct world *world) {
    world_run_until(world, world->now_us + FLUSH_US);
    const uint64_t before = world->drills.work.of[WORK_FILE_BYTES];
    world_run_until(world, world->now_us + IDLE_US);
    const uint64_t written = world->drills.work.of[WORK_FILE_BYTES] - before;
    count_check(world, KV_IDLE);
    if (written != 0) {
        violate(world, KV_IDLE, NO_SUBJECTS, "the idle stores write %" PRIu64 " bytes", written);
    }
}

static void run_under_load(struct world *world) {
    load_begin_burst(world);
    load_start_for_drill(world, LOAD_US, true);
    world_run_until(world, world->now_us + LOAD_US);
}

/* The gossip about the event is over before the cut ends, so the victim depends on the repair of events. */
static void cut_off_briefly(struct world *world) {
    const struct fault fault = draw_fault(world, CUT_US);
    const uint64_t victim = bit(fault.machine->index), others = (bit(world->plan->machine_count) - 1) & ~victim;
    trace(world, TOPIC_FAULTS, fault.process, "is cut off until %.3f", seconds(fault.until_us));
    fault_impair(&fault, victim, others, LINK_CUT, 1);
    fault_impair(&fault, others, victim, LINK_CUT, 1);
    workload_send_small_event(fault_draw_other_machine(&fault)->process);
    world_run_until(world, fault.until_us);
}

static void cut_off_under_load(struct world *world) {
    load_start_for_drill(world, CUT_US, false);
    cut_off_briefly(world);
}

static void restart_under_load(struct world *world) {
    load_start_for_drill(world, LOAD_US, false);
    world_run_until(world, world->now_us + LOAD_US / 2);
    const struct fault fault = draw_fault(world, SELKIE_MS(300));
    (void)kv_disk_drain(fault.process); /* or a session could outlive a delete that only this process had */
    if (fault_end_process(&fault, "is restarted", true)) {
        process_start_at(world, fault.machine, fault.until_us);
    }
    world_run_until(world, world->now_us + LOAD_US / 2);
}

/* ---- Work ---- */

static bool has_store_without_file(const struct plan *plan) {
    for (unsigned i = 0; i < plan->machine_count; i++) {
        if (plan->machines[i].kv_size != 0 && !plan->machines[i].has_store_file) {
            return true;
        }
    }
    return false;
}

/* The bytes of the past that a drill may send, shared out among the machines. A process that restarts without a file
 * has to get the whole store. Two may restart at once, and then one may begin with the other as its parent.
 * Each reconciliation (P39.15) may also send the edge again. */
static uint64_t resent_bytes(const struct plan *plan, const struct drill *drill) {
    const bool copies_store = drill->restarts && has_store_without_file(plan);
    const uint64_t copied_bytes = copies_store ? 2 * ageing_store_bytes(plan) / plan->machine_count : 0;
    return copied_bytes + (drill->is_idle ? 0 : ageing_edge_bytes(plan));
}

/* A snapshot lists former members. Those that failed keep their data, with its certificate and signature. */
static uint64_t snapshot_bytes_of_visitors(const struct world *world) {
    const uint64_t signature_bytes = world->plan->credentials.is_on ? SNAPSHOT_BYTES_PER_SIGNATURE : 0;
    const uint64_t crashed_bytes = signature_bytes * world->plan->ageing.past.crash_percent / 100;
    return world->visitors.count * (SNAPSHOT_BYTES_PER_MEMBER + crashed_bytes);
}

/* A brief cut may cause suspicions in only one twin, and their refutations are gossiped to each member. That includes
 * the workers of the discovery swarm. */
static uint64_t slack_for_gossip(struct world *world) {
    const uint64_t machines = world->plan->machine_count;
    uint64_t members = machines;
    FOR_EACH_PROCESS(world, process) {
        members = larger(members, selkie_active_count(selkie_node_engine(process->node)) + 1);
    }
    return SLACK_DATAGRAMS * members / machines;
}

/* The slack of one machine. A tombstone that is sent again may also be appended to the receiver's file. */
static uint64_t slack_of(struct world *world, const struct drill *drill, enum work_kind kind) {
    const uint64_t store_bytes = drill->is_idle ? 0 : ageing_store_bytes(world->plan);
    switch (kind) {
    case WORK_DATAGRAMS:
        return slack_for_gossip(world) + 2 * resent_bytes(world->plan, drill) / world->plan->max_datagram_size;
    case WORK_SENT_BYTES:
        return SLACK_BYTES + resent_bytes(world->plan, drill);
    case WORK_FILE_BYTES:
        return SLACK_BYTES + (drill->restarts ? store_bytes : store_bytes / 16);
    case WORK_SNAPSHOT_BYTES:
        return SLACK_BYTES + SLACK_SNAPSHOTS * snapshot_bytes_of_visitors(world);
    case WORK_KIND_COUNT:
        break;
    }
    return 0;
}

static void compare_work(struct world *world, const struct drill *drill, const struct work *young) {
    static const char *const units[] = {[WORK_DATAGRAMS] = "datagrams",
                                        [WORK_SENT_BYTES] = "bytes of datagrams",
                                        [WORK_FILE_BYTES] = "bytes for the files of the stores",
                                        [WORK_SNAPSHOT_BYTES] = "bytes of snapshots"};
    const struct work *aged = &world->drills.work;
    count_check(world, WORK_BOUNDED);
    for (enum work_kind kind = 0; kind < WORK_KIND_COUNT; kind++) {
        const uint64_t limit =
            WORK_FACTOR * young->of[kind] + world->plan->machine_count * slack_of(world, drill, kind);
        if (aged->of[kind] > limit) {
            violate(world, WORK_BOUNDED, NO_SUBJECTS,
                    "the drill \"%s\" takes %" PRIu64 " %s; the young twin took %" PRIu64 ", and the limit is %" PRIu64,
                    drill->name, aged->of[kind], units[kind], young->of[kind], limit);
        }
    }
}

bool drills_run(struct world *world, const struct drill *drill) {
    struct drills *drills = &world->drills;
    const uint64_t began_us = world->now_us;
    trace(world, TOPIC_FAULTS, NULL, "the drill \"%s\" begins", drill->name);
    drills->work = (struct work){0};
    drill->run(world);
    if (!run_until_settled(world)) {
        return false;
    }
    drills->work.duration_us = world->now_us - began_us;
    struct work *young = &drills->young->of_drill[drills->count++];
    if (drills->young->is_known) {
        compare_work(world, drill, young);
    } else {
        *young = drills->work;
    }
    return true;
}

bool drills_run_all(struct world *world) {
    static const struct drill drills[] = {
        {.name = "idle", .run = stay_idle, .is_idle = true},
        {.name = "load", .run = run_under_load},
        {.name = "cut", .run = cut_off_briefly},
        {.name = "cut under load", .run = cut_off_under_load},
        {.name = "cut again", .run = cut_off_briefly},
        {.name = "restart", .run = restart_under_load, .restarts = true},
        {.name = "idle again", .run = stay_idle, .is_idle = true},
    };
    world->drills.draw = draw_stream(world->plan->seed, STREAM_DRILLS);
    for (size_t i = 0; i < COUNT_OF(drills); i++) {
        if (!drills_run(world, &drills[i])) {
            return false;
        }
    }
    return guest == NULL || guest->run_drills == NULL || guest->run_drills(world);
}
