/* DETECTION: all members learn of a crash or a leave update within selkie_sim_detection_bound_us, in a calm cluster.
 *
 * The cluster is calm after the last call of the scenario, if no fault is in force that can make a probe of a live
 * member fail (calm.h). Crashes and leave updates do not disturb it. Nothing is checked about members that may forget
 * others, and about those that the scenario excused. */
#include "sim/checks/calm.h"
#include "sim/checks/checks.h"

#include <inttypes.h>

#define UNSETTLED 3u /* this many bounds if a member ends before the cluster has settled */

struct detection {
    uint64_t disturbances; /* sim->disturbances when `next_us` was set */
    uint64_t next_us;      /* the next time with something to check */
    uint64_t checked_us;   /* everything due until then was checked */
    struct life {
        uint64_t active_us; /* its latest ACTIVE */
        uint64_t ended_us;  /* its latest crash, leave update or DEFUNCT */
        bool ended_settled; /* the cluster had settled by then */
        uint64_t pauses;    /* pauses that its engine was told of */
        bool prolonged;     /* its program told it of a pause, so its suspicions last for an unknown time */
    } of[];
};

static uint64_t unsettled(uint64_t bound_us) {
    return bound_us > UINT64_MAX / UNSETTLED ? SELKIE_SIM_NEVER : UNSETTLED * bound_us;
}

/* ---- Events ---- */

/* Returns true if all members that see it as active know its incarnation. Otherwise an older update may delay a
 * suspicion. */
static bool is_well_known(const selkie_sim *sim, const struct host *ending) {
    const void *identity = selkie_identity(ending->engine);
    for (uint32_t observer = 0; observer < sim->options.members; observer++) {
        struct selkie_member held;
        if (observer != ending->number && selkie_sim_is_live(sim, observer) &&
            holds_active(&sim->hosts[observer], identity, &held) &&
            held.incarnation != selkie_incarnation(ending->engine)) {
            return false;
        }
    }
    return true;
}

static void end_life(struct detection *detection, const struct host *host, bool settled) {
    struct life *life = &detection->of[host->number];
    life->ended_us = host->sim->now_us;
    life->ended_settled = settled;
    detection->next_us = host->sim->now_us;
}

static void ending(void *own, struct host *host) {
    const selkie_sim *sim = host->sim;
    uint64_t settled_us = sim_later(sim->disturbed_us, unsettled(selkie_sim_detection_bound_us(sim)));
    end_life(own, host, settled_us <= sim->now_us && is_well_known(sim, host));
}

static void notified(void *own, struct host *host, const struct selkie_notification *notification) {
    struct detection *detection = own;
    struct life *life = &detection->of[host->number];
    if (notification->kind == SELKIE_NOTIFY_ACTIVE) {
        life->active_us = host->sim->now_us;
    } else if (notification->kind == SELKIE_NOTIFY_DEFUNCT && life->ended_us != host->sim->now_us) {
        end_life(detection, host, false);
    }
}

static uint64_t pauses_of(const struct host *host) {
    struct selkie_stats stats;
    selkie_get_stats(host->engine, &stats);
    return stats.pauses;
}

static void scenario_called(void *own, struct host *host) {
    struct life *life = (struct life *)((struct detection *)own)->of + host->number;
    life->prolonged |= pauses_of(host) != life->pauses;
}

static void call_ended(void *own, struct host *host, int error) {
    struct detection *detection = own;
    (void)error;
    if (host->sim->call.kind == CALL_PROGRAM) {
        detection->of[host->number].pauses = pauses_of(host);
    }
}

static void started(void *own, struct host *host, const struct selkie_options *options) {
    struct life *life = &((struct detection *)own)->of[host->number];
    (void)options;
    life->pauses = 0;
    life->prolonged = false;
}

/* ---- Checking ---- */

/* Returns the time by which all members have to know that it ended. */
static uint64_t known_by(const selkie_sim *sim, const struct life *ended, uint64_t bound_us) {
    uint64_t since_us = ended->ended_us > sim->disturbed_us ? ended->ended_us : sim->disturbed_us;
    bool settled = ended->ended_settled && since_us == ended->ended_us;
    return sim_later(since_us, settled ? bound_us : unsettled(bound_us));
}

/* A member that took another identity keeps its table, but probes a member in it only after hearing of it again. */
static bool has_to_know(const selkie_sim *sim, const struct detection *detection, uint32_t observer,
                        uint64_t bound_us) {
    const struct host *host = &sim->hosts[observer];
    const struct life *life = &detection->of[observer];
    return selkie_sim_is_live(sim, observer) && !host->excused && host->max_members == 0 && !life->prolonged &&
           selkie_connection(host->engine) == SELKIE_CONNECTED &&
           sim_later(life->active_us, unsettled(bound_us)) <= sim->now_us;
}

static void check_known(const struct detection *detection, selkie_sim *sim, const struct host *ended,
                        uint64_t bound_us) {
    for (uint32_t observer = 0; observer < sim->options.members; observer++) {
        struct selkie_member held = {.struct_size = sizeof held};
        if (observer == ended->number || !has_to_know(sim, detection, observer, bound_us) ||
            !selkie_find(sim->hosts[observer].engine, selkie_sim_identity(sim, ended->number), &held) ||
            held.state == SELKIE_DOWN) {
            continue;
        }
        const char *state = held.state == SELKIE_SUSPECT ? "Suspect" : "Alive";
        const char *fate = ended->engine == NULL ? "ended" : "went Down";
        check_failed(sim, SELKIE_SIM_CHECK_DETECTION, observer, ended->number,
                     "m%" PRIu32 " holds m%" PRIu32 " for %s at %u, although that %s at %" PRIu64 " us", observer,
                     ended->number, state, held.incarnation, fate, detection->of[ended->number].ended_us);
        return;
    }
}

/* Checks what is due. Returns the next time at which a crash or leave update has to be known. */
static uint64_t check_all(const struct detection *detection, selkie_sim *sim) {
    uint64_t bound_us = selkie_sim_detection_bound_us(sim), next_us = SELKIE_SIM_NEVER;
    for (uint32_t member = 0; bound_us != SELKIE_SIM_NEVER && member < sim->options.members; member++) {
        const struct host *host = &sim->hosts[member];
        if (host->life == 0 || selkie_sim_is_live(sim, member) || host->excused) {
            continue;
        }
        uint64_t due_us = known_by(sim, &detection->of[member], bound_us);
        if (due_us > sim->now_us) {
            next_us = due_us < next_us ? due_us : next_us;
        } else if (due_us > detection->checked_us) {
            check_known(detection, sim, host, bound_us);
        }
    }
    return next_us;
}

static void time_passed(void *own, selkie_sim *sim) {
    struct detection *detection = own;
    if (detection->disturbances != sim->disturbances) {
        detection->disturbances = sim->disturbances;
        detection->next_us = sim->disturbed_us;
    }
    if (detection->next_us <= sim->now_us) {
        detection->next_us = is_calm(sim) ? check_all(detection, sim) : SELKIE_SIM_NEVER;
        detection->checked_us = sim->now_us;
    }
}

const struct observer check_detection = {.checks = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_DETECTION),
                                         .size = sizeof(struct detection),
                                         .member_size = sizeof(struct life),
                                         .time_passed = time_passed,
                                         .started = started,
                                         .ending = ending,
                                         .scenario_called = scenario_called,
                                         .notified = notified,
                                         .call_ended = call_ended};
