/* Compares the readiness of an agent with the operator's cut; check_isolation.h states the invariant. */
#include "check_isolation.h"

#include "check_absence.h"

static bool is_alone_in_cut(const struct process *process) {
    const struct world *world = process->world;
    const struct episode *episode = &world->guest->episode;
    if (world->phase != PHASE_GUEST || episode->cut_us == NEVER || world->now_us > episode->cut_us + ABSENCE_CUT_US) {
        return false;
    }
    return episode->sides[0] == bit(process->machine->index); /* the other side always has two or more */
}

static bool has_active_member_elsewhere(const struct process *process) {
    struct selkie_member member = {.struct_size = sizeof member};
    for (struct selkie_cursor cursor = {0}; selkie_next(selkie_node_engine(process->node), &cursor, &member);) {
        const struct selkie_inet *address = member.identity;
        if (member.state != SELKIE_DOWN && network_address(address) != process->machine->address) {
            return true;
        }
    }
    return false;
}

void isolation_check_process(struct process *process) {
    struct world *world = process->world;
    uint64_t *since_us = &process->guest->alone_since_us;
    if (!is_alone_in_cut(process) || has_active_member_elsewhere(process)) {
        *since_us = NEVER;
        return;
    }
    *since_us = smaller(*since_us, world->now_us);
    if (world->now_us < *since_us + ABSENCE_SPREAD_US) {
        return;
    }
    count_check(world, CUT_OFF_REFUSES);
    if (workers_count_running(world, process->machine) > 0) {
        count(world, SAW_CUT_OFF_WITH_WORKERS);
    }
    if (catalog_unavailable(process->guest->catalog, NULL) == NULL) {
        violate(world, CUT_OFF_REFUSES, NO_SUBJECTS,
                "%s (up for %.0f s) serves its catalog %.0f s after it was cut off", process->name,
                seconds(world->now_us - process->started_us), seconds(world->now_us - world->guest->episode.cut_us));
    }
}
