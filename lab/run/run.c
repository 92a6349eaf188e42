/* Puts a run together: the simulator, the driver that makes events happen, and the recorder that listens. */
#include "lab/run/run.h"

#include "cli/memory.h"
#include "lab/run/driver.h"
#include "lab/run/nodes.h"

#include <stdlib.h>
#include <string.h>

struct run {
    struct recorder recorder; /* first, because the simulator passes this struct to the functions of the recorder */
    struct driver driver;
    struct nodes nodes; /* if the scenario has nodes */
    struct picked_members picked;
    const struct scenario *scenario;
    struct result *result;
    selkie_sim *sim;
    struct selkie_identity_type type; /* of members that cannot renew their identity */
    void (*progress)(void *ctx, uint64_t now_us, uint64_t duration_us);
    void *progress_ctx;
    uint64_t calm_since_us; /* all agree, and no member is suspected. NEVER: not now */
    uint64_t calm_for_us;   /* how long that has to last */
};

/* ---- Functions for the simulator ---- */

static void on_notification(void *ctx, uint32_t member, const struct selkie_notification *notification) {
    struct run *run = ctx;
    recorder_notified(&run->recorder, member, notification);
    if (notification->kind == SELKIE_NOTIFY_DEFUNCT) {
        driver_member_defunct(&run->driver, member);
    }
}

/* Keep the first violation: others may follow from it. */
static void on_violation(void *ctx, const struct selkie_sim_violation *violation) {
    struct result *result = ((struct run *)ctx)->result;
    if (result->violation == NULL) {
        result->violation = memory_copy(violation->what);
        result->violation_check = violation->check;
        result->violation_us = violation->time_us;
    }
}

static bool never_renew(void *ctx, void *identity) {
    (void)ctx, (void)identity;
    return false;
}

static void prepare_member(void *ctx, uint32_t member, struct selkie_options *options) {
    struct run *run = ctx;
    (void)member;
    if (!run->scenario->renews) {
        run->type = *options->type;
        run->type.renew = never_renew;
        options->type = &run->type;
    }
}

static void create_simulator(struct run *run) {
    const struct scenario *scenario = run->scenario;
    struct selkie_sim_options options = {.struct_size = sizeof options,
                                         .members = scenario->members,
                                         .seed = scenario->seed,
                                         .config = &run->result->config,
                                         .link = &scenario->link,
                                         .inbox_packets = scenario->inbox_packets,
                                         .refuses = scenario->refuses,
                                         .checks_off = scenario->checks ? 0 : UINT32_MAX,
                                         .ctx = run,
                                         .prepare = prepare_member,
                                         .notified = on_notification,
                                         .sent = recorder_sent,
                                         .violated = on_violation};
    run->sim = scenario->nodes ? nodes_new(&run->nodes, &run->recorder, &options) : selkie_sim_new(&options);
}

/* ---- Time ---- */

static void tick(selkie_sim *sim, void *ctx) {
    struct run *run = ctx;
    uint64_t now_us = selkie_sim_now(sim), next_us = now_us + run->recorder.meter.tick_us;
    recorder_tick(&run->recorder);
    if (run->progress != NULL) {
        run->progress(run->progress_ctx, now_us, run->scenario->duration_us);
    }
    if (next_us < run->scenario->duration_us) { /* the last tick is in recorder_finish, after all events */
        selkie_sim_at(sim, next_us, tick, run);
    }
}

static bool is_calm_enough(const selkie_sim *sim, void *ctx) {
    struct run *run = ctx;
    const struct recorder *recorder = &run->recorder;
    uint64_t now_us = selkie_sim_now(sim);
    bool is_calm =
        recorder->views.wrong == 0 && recorder->views.suspects == 0 && recorder->started == run->scenario->members;
    if (!is_calm) {
        run->calm_since_us = NEVER;
    } else if (run->calm_since_us == NEVER) {
        run->calm_since_us = now_us;
    }
    return is_calm && now_us - run->calm_since_us >= run->calm_for_us;
}

static void pass_time(struct run *run) {
    uint64_t duration_us = run->scenario->duration_us;
    uint64_t last_us = driver_last_event_us(run->scenario);
    if (!run->scenario->until_agreed || last_us >= duration_us) {
        selkie_sim_run(run->sim, duration_us);
        return;
    }
    selkie_sim_run(run->sim, last_us);
    run->calm_since_us = NEVER;
    run->calm_for_us = 2 * run->result->config.probe_period_us;
    selkie_sim_until(run->sim, is_calm_enough, run, duration_us - last_us);
}

/* ---- The run ---- */

/* They come first in the timeline, even if something happens to others before. */
static void track_members_of_events(struct run *run) {
    for (uint32_t event = 0; event < run->scenario->event_count; event++) {
        const struct member_list *list = &run->picked.events[event];
        for (uint32_t i = 0; i < list->count; i++) {
            meter_track(&run->recorder.meter, list->members[i]);
        }
    }
}

void run_scenario(const struct scenario *scenario, struct result *result,
                  void (*progress)(void *ctx, uint64_t now_us, uint64_t duration_us), void *ctx) {
    struct run *run = memory_zeroed(1, sizeof *run);
    memset(result, 0, sizeof *result);
    result->scenario = *scenario;
    scenario_config(scenario, &result->config);
    if (scenario->nodes && scenario->join == JOIN_ACQUAINTED) {
        /* Nodes only know whom they met. If all started at once, they would also probe at the same moments. */
        result->scenario.join = JOIN_SEQUENTIAL;
        result->scenario.join_wait_us = result->config.probe_period_us / scenario->members;
    }
    scenario = &result->scenario;
    run->scenario = scenario;
    run->result = result;
    run->progress = progress;
    run->progress_ctx = ctx;
    recorder_init(&run->recorder, scenario);
    pick_members(&run->picked, scenario);
    track_members_of_events(run);
    create_simulator(run);
    driver_start(&run->driver, scenario, &run->picked, &run->recorder, &run->nodes, run->sim);
    selkie_sim_at(run->sim, run->recorder.meter.tick_us, tick, run);
    pass_time(run);
    recorder_finish(&run->recorder, result);
    selkie_sim_free(run->sim);
    nodes_free(&run->nodes);
    driver_free(&run->driver);
    recorder_free(&run->recorder);
    picked_members_free(&run->picked);
    free(run);
}
