/* Schedules events, and begins and ends them. Events can overlap. */
#include "lab/run/driver.h"

#include "cli/memory.h"
#include "lab/run/member_actions.h"
#include "lab/run/member_events.h"
#include "lab/run/network_faults.h"

#include <stdlib.h>

/* ---- Events ---- */

/* Calls after the end of the run are left out. */
static void schedule(struct occurrence *occurrence, uint64_t time_us, void (*call)(selkie_sim *sim, void *ctx)) {
    if (time_us < occurrence->driver->scenario->duration_us) {
        selkie_sim_at(occurrence->driver->sim, time_us, call, occurrence);
    }
}

static uint64_t add_times(uint64_t time_us, uint64_t duration_us) {
    return duration_us < NEVER - time_us ? time_us + duration_us : NEVER;
}

static void end_occurrence(selkie_sim *sim, void *ctx);

static void begin_occurrence(selkie_sim *sim, void *ctx) {
    struct occurrence *occurrence = ctx;
    const struct event *event = event_of(occurrence);
    bool repeats = event->gap_us != NEVER;
    uint64_t now_us = selkie_sim_now(sim);
    if (repeats && now_us >= event->until_us) {
        return;
    }
    occurrence->is_on = true;
    member_events_begin(occurrence);
    network_faults_update(occurrence);
    if (event->for_us != NEVER) {
        uint64_t end_us = add_times(now_us, event->for_us);
        schedule(occurrence, repeats && event->until_us < end_us ? event->until_us : end_us, end_occurrence);
    } else if (repeats) {
        schedule(occurrence, add_times(now_us, event->gap_us), begin_occurrence);
    }
}

static void end_occurrence(selkie_sim *sim, void *ctx) {
    struct occurrence *occurrence = ctx;
    const struct event *event = event_of(occurrence);
    occurrence->is_on = false;
    member_events_end(occurrence);
    network_faults_update(occurrence);
    if (event->gap_us != NEVER) {
        schedule(occurrence, add_times(selkie_sim_now(sim), event->gap_us), begin_occurrence);
    }
}

static void schedule_event(struct driver *driver, uint32_t number) {
    const struct event *event = &driver->scenario->events[number];
    const struct member_list *list = &driver->picked->events[number];
    bool is_staggered = event->stagger_us > 0;
    for (uint32_t i = 0; i < (is_staggered ? list->count : 1); i++) {
        struct occurrence *occurrence = &driver->occurrences[driver->occurrence_count++];
        *occurrence = (struct occurrence){
            .driver = driver, .event = number, .members = list->members + i, .count = is_staggered ? 1 : list->count};
        occurrence->effects = memory_zeroed(occurrence->count, sizeof *occurrence->effects);
        schedule(occurrence, add_times(event->at_us, i * event->stagger_us), begin_occurrence);
    }
}

static uint32_t count_occurrences(const struct driver *driver) {
    uint32_t count = 0;
    for (uint32_t event = 0; event < driver->scenario->event_count; event++) {
        count += driver->scenario->events[event].stagger_us > 0 ? driver->picked->events[event].count : 1;
    }
    return count;
}

/* ---- The start of the cluster ---- */

static void start_founder(struct driver *driver, uint32_t member) {
    if (!driver->joins_later[member]) {
        member_events_start(driver, member);
    }
}

static void join_all(selkie_sim *sim, void *ctx) {
    struct driver *driver = ctx;
    (void)sim;
    for (uint32_t member = 1; member < driver->scenario->members; member++) {
        start_founder(driver, member);
    }
}

static void join_next(selkie_sim *sim, void *ctx) {
    struct driver *driver = ctx;
    start_founder(driver, driver->next_to_join);
    if (++driver->next_to_join < driver->scenario->members) {
        selkie_sim_at(sim, add_times(selkie_sim_now(sim), driver->scenario->join_wait_us), join_next, driver);
    }
}

/* All others are in region 0. */
static void make_regions(struct driver *driver) {
    const struct member_groups *groups = &driver->scenario->groups;
    for (uint32_t group = 0; group < groups->count; group++) {
        const struct member_list *list = &driver->picked->groups[group];
        for (uint32_t i = 0; groups->list[group].is_region && i < list->count; i++) {
            selkie_sim_put_in_region(driver->sim, list->members[i], group + 1);
        }
    }
    if (member_groups_have_region(groups)) {
        selkie_sim_set_region_link(driver->sim, &driver->scenario->regional_link);
    }
}

/* Members that join later do not run yet. */
static void await_members(struct driver *driver) {
    for (uint32_t event = 0; event < driver->scenario->event_count; event++) {
        const struct member_list *list = &driver->picked->events[event];
        for (uint32_t i = 0; driver->scenario->events[event].kind == EVENT_JOIN && i < list->count; i++) {
            driver->joins_later[list->members[i]] = true;
        }
    }
}

static uint32_t count_founders(const struct driver *driver) {
    uint32_t count = 0;
    for (uint32_t member = 0; member < driver->scenario->members; member++) {
        count += !driver->joins_later[member];
    }
    return count;
}

static void start_acquainted(struct driver *driver, uint64_t spread_us) {
    for (uint32_t member = 0; member < driver->scenario->members; member++) {
        if (!driver->joins_later[member]) {
            selkie_sim_start(driver->sim, member);
            driver->has_started[member] = true;
        }
    }
    selkie_sim_acquaint_running(driver->sim, spread_us);
    recorder_acquainted(driver->recorder);
}

static void start_cluster(struct driver *driver) {
    const struct scenario *scenario = driver->scenario;
    struct selkie_config config;
    scenario_config(scenario, &config);
    recorder_begin(driver->recorder, driver->sim, count_founders(driver));
    if (scenario->join == JOIN_ACQUAINTED || scenario->join == JOIN_ALIGNED) {
        start_acquainted(driver, scenario->join == JOIN_ALIGNED ? 0 : config.probe_period_us);
        return;
    }
    start_founder(driver, 0);
    if (scenario->members > 1) {
        selkie_sim_at(driver->sim, scenario->join_wait_us, scenario->join == JOIN_TOGETHER ? join_all : join_next,
                      driver);
    }
}

void driver_start(struct driver *driver, const struct scenario *scenario, const struct picked_members *picked,
                  struct recorder *recorder, const struct nodes *nodes, selkie_sim *sim) {
    uint32_t members = scenario->members;
    *driver = (struct driver){
        .scenario = scenario, .picked = picked, .recorder = recorder, .nodes = nodes, .sim = sim, .next_to_join = 1};
    driver->occurrences = memory_zeroed(count_occurrences(driver), sizeof *driver->occurrences);
    driver->joins_later = memory_zeroed(members, sizeof *driver->joins_later);
    driver->has_started = memory_zeroed(members, sizeof *driver->has_started);
    driver->is_paused = memory_zeroed(members, sizeof *driver->is_paused);
    driver->is_leaving = memory_zeroed(members, sizeof *driver->is_leaving);
    driver->departures = memory_zeroed(members, sizeof *driver->departures);
    driver->send_loss_ppm = memory_zeroed(members, sizeof *driver->send_loss_ppm);
    driver->receive_loss_ppm = memory_zeroed(members, sizeof *driver->receive_loss_ppm);
    make_regions(driver);
    await_members(driver);
    start_cluster(driver);
    for (uint32_t event = 0; event < scenario->event_count; event++) {
        schedule_event(driver, event);
    }
}

void driver_free(struct driver *driver) {
    for (uint32_t i = 0; i < driver->occurrence_count; i++) {
        free(driver->occurrences[i].effects);
    }
    free(driver->occurrences);
    free(driver->has_started);
    free(driver->joins_later);
    free(driver->is_paused);
    free(driver->is_leaving);
    free(driver->departures);
    free(driver->send_loss_ppm);
    free(driver->receive_loss_ppm);
}

/* ---- The end ---- */

/* A member that did not leave has learned that it is down. If it cannot renew its identity, it ends. */
void driver_member_defunct(struct driver *driver, uint32_t member) {
    if (!driver->scenario->renews && member_runs(driver, member)) {
        end_member_soon(driver, member);
    }
}

uint64_t driver_last_event_us(const struct scenario *scenario) {
    bool is_sequential = scenario->join == JOIN_SEQUENTIAL;
    uint64_t last_us = is_sequential ? scenario->join_wait_us * (scenario->members - 1) : scenario->join_wait_us;
    for (uint32_t i = 0; i < scenario->event_count; i++) {
        uint64_t end_us = event_end_us(&scenario->events[i], &scenario->groups, scenario->members);
        last_us = end_us > last_us ? end_us : last_us;
    }
    return last_us;
}
