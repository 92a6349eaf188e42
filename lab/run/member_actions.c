/* Carries out actions in the simulator, and tells the recorder. */
#include "lab/run/member_actions.h"

/* ---- Starting and crashing ---- */

bool member_runs(const struct driver *driver, uint32_t member) {
    return driver->recorder->members[member].runs;
}

/* Returns the member itself if no other runs. */
static uint32_t first_other_member(const struct driver *driver, uint32_t member) {
    for (uint32_t other = 0; other < driver->scenario->members; other++) {
        if (other != member && member_runs(driver, other)) {
            return other;
        }
    }
    return member;
}

static void end_member(struct driver *driver, uint32_t member) {
    recorder_member_ends(driver->recorder, member);
    driver->is_paused[member] = driver->is_leaving[member] = false;
    selkie_sim_crash(driver->sim, member);
}

void start_member(struct driver *driver, uint32_t member) {
    if (driver->is_leaving[member]) {
        end_member(driver, member);
    }
    if (member_runs(driver, member)) {
        return;
    }
    driver->has_started[member] = true;
    selkie_sim_start(driver->sim, member);
    recorder_member_started(driver->recorder, member);
    uint32_t seed = first_other_member(driver, member);
    if (seed != member) {
        selkie_sim_join(driver->sim, member, seed);
    }
}

void crash_member(struct driver *driver, uint32_t member) {
    if (member_runs(driver, member) || driver->is_leaving[member]) {
        end_member(driver, member);
    }
}

/* ---- Leaving ---- */

#define FAREWELL_INTERVAL_US SELKIE_MS(200)
#define FAREWELL_TRIES 50u

/* As a program does it, and a node by itself: gossip until the farewell is sent often enough, and then end. */
static void continue_farewell(selkie_sim *sim, void *ctx) {
    struct departure *departure = ctx;
    struct driver *driver = departure->driver;
    if (!driver->is_leaving[departure->member]) {
        return;
    }
    selkie *engine = selkie_sim_engine(sim, departure->member);
    if (engine != departure->engine) {
        return;
    }
    bool is_node = driver->scenario->nodes;
    bool is_done = is_node ? nodes_have_left(driver->nodes, departure->member) : !selkie_leave_pending(engine);
    if (is_done || departure->tries++ == FAREWELL_TRIES) {
        end_member(driver, departure->member);
        return;
    }
    if (!is_node) {
        (void)selkie_gossip(engine); /* after an error it tries again */
    }
    selkie_sim_at(sim, selkie_sim_now(sim) + FAREWELL_INTERVAL_US, continue_farewell, departure);
}

bool member_can_leave(const struct driver *driver, uint32_t member) {
    return member_runs(driver, member) && !driver->is_paused[member];
}

static struct departure *begin_departure(struct driver *driver, uint32_t member) {
    struct departure *departure = &driver->departures[member];
    *departure = (struct departure){driver, member, 0, selkie_sim_engine(driver->sim, member)};
    return departure;
}

void leave_with_member(struct driver *driver, uint32_t member) {
    if (!member_can_leave(driver, member)) {
        return;
    }
    recorder_member_left(driver->recorder, member);
    selkie_sim_leave(driver->sim, member);
    driver->is_leaving[member] = true;
    selkie_sim_at(driver->sim, selkie_sim_now(driver->sim) + FAREWELL_INTERVAL_US, continue_farewell,
                  begin_departure(driver, member));
}

static void end_if_same(selkie_sim *sim, void *ctx) {
    const struct departure *departure = ctx;
    struct driver *driver = departure->driver;
    bool is_same = selkie_sim_engine(sim, departure->member) == departure->engine;
    if (is_same && member_runs(driver, departure->member) && !driver->is_leaving[departure->member]) {
        end_member(driver, departure->member);
    }
}

void end_member_soon(struct driver *driver, uint32_t member) {
    selkie_sim_at(driver->sim, selkie_sim_now(driver->sim), end_if_same, begin_departure(driver, member));
}

/* ---- Pausing ---- */

void pause_member(struct driver *driver, uint32_t member) {
    if (member_runs(driver, member) && !driver->is_paused[member]) {
        driver->is_paused[member] = true;
        recorder_member_paused(driver->recorder, member);
        selkie_sim_pause(driver->sim, member);
    }
}

void resume_member(struct driver *driver, uint32_t member, bool notices_pause) {
    if (!member_runs(driver, member) || !driver->is_paused[member]) {
        return;
    }
    driver->is_paused[member] = false;
    recorder_member_resumed(driver->recorder, member);
    if (notices_pause) {
        selkie_sim_wake(driver->sim, member);
    } else {
        selkie_sim_resume(driver->sim, member);
    }
}
