/* Judges each notification: is it true, or a false alarm? Details are kept by detection.c, member_views.c and
 * meter.c. */
#include "lab/run/recorder.h"

#include "cli/memory.h"
#include "lab/run/bitset.h"
#include "selkie/inet.h"

#include <math.h>
#include <stdlib.h>

void recorder_init(struct recorder *recorder, const struct scenario *scenario) {
    *recorder = (struct recorder){.scenario = scenario, .joined_us = NEVER, .agreed_us = NEVER};
    scenario_config(scenario, &recorder->config);
    member_views_init(&recorder->views, scenario->members);
    detection_init(&recorder->detection, scenario->members);
    arrivals_init(&recorder->arrivals, scenario->members);
    meter_init(&recorder->meter, scenario->members, scenario->duration_us, scenario->nodes);
    recorder->members = memory_zeroed(scenario->members, sizeof *recorder->members);
}

void recorder_free(struct recorder *recorder) {
    member_views_free(&recorder->views);
    detection_free(&recorder->detection);
    arrivals_free(&recorder->arrivals);
    meter_free(&recorder->meter);
    free(recorder->members);
}

/* ---- Members ---- */

/* The default identity of the simulator is { ip 4, port 2, generation 2 }, big-endian. Nodes have inet identities. */
static uint64_t generation_of(const struct recorder *recorder, const void *identity) {
    const unsigned char *bytes = identity;
    return recorder->scenario->nodes ? selkie_inet_generation(identity) : (uint64_t)bytes[6] << 8 | bytes[7];
}

static uint64_t current_generation(const struct recorder *recorder, uint32_t member) {
    return generation_of(recorder, selkie_sim_identity(recorder->sim, member));
}

static bool is_healthy(const struct recorder *recorder, uint32_t member) {
    return recorder->members[member].runs && !recorder->members[member].is_impaired;
}

/* A probe begins within one period, and fails at the end of the next. */
static double time_to_suspect_us(const struct selkie_config *config) {
    return 2 * (double)config->probe_period_us;
}

/* A false suspicion is rarely confirmed, so it lasts its longest time. */
static double time_to_down_us(const struct recorder *recorder) {
    const struct selkie_config *config = &recorder->config;
    return time_to_suspect_us(config) + (double)scenario_longest_suspicion_us(recorder->scenario, config);
}

/* The time before an event says nothing about the alarms that the event causes. */
static uint64_t exposed_since_us(const struct recorder *recorder, uint32_t member) {
    uint64_t since_us = recorder->members[member].healthy_since_us;
    for (uint32_t i = 0; i < recorder->scenario->event_count; i++) {
        const uint64_t at_us = recorder->scenario->events[i].at_us;
        since_us = at_us > since_us ? at_us : since_us;
    }
    return since_us;
}

/* To be called before a member stops being healthy, and at the end. */
static void count_healthy_time(struct recorder *recorder, uint32_t member) {
    if (!is_healthy(recorder, member)) {
        return;
    }
    struct alarm_totals *alarms = &recorder->alarms;
    const uint64_t now_us = selkie_sim_now(recorder->sim);
    const double exposed_us = (double)now_us - (double)exposed_since_us(recorder, member);
    alarms->healthy_s += (double)(now_us - recorder->members[member].healthy_since_us) / 1e6;
    alarms->exposure.suspect_s += fmax(0, exposed_us - time_to_suspect_us(&recorder->config)) / 1e6;
    alarms->exposure.down_s += fmax(0, exposed_us - time_to_down_us(recorder)) / 1e6;
    recorder->members[member].healthy_since_us = now_us;
}

/* To be called after each change of the views. */
static void update_agreement(struct recorder *recorder) {
    uint64_t now_us = selkie_sim_now(recorder->sim);
    bool all_agree = recorder->views.wrong == 0;
    if (!all_agree) {
        recorder->agreed_us = NEVER;
    } else if (recorder->agreed_us == NEVER) {
        recorder->agreed_us = now_us;
    }
    if (recorder->joined_us == NEVER && all_agree && recorder->started >= recorder->founders) {
        recorder->joined_us = now_us;
    }
}

/* ---- Notifications ---- */

/* Notifications can still be about a former life. */
static bool is_about_this_life(const struct recorder *recorder, uint32_t about, uint64_t generation) {
    return recorder->members[about].runs && generation >= recorder->members[about].first_generation;
}

static bool is_false_alarm(const struct recorder *recorder, uint32_t about, uint64_t generation) {
    return is_about_this_life(recorder, about, generation) && is_healthy(recorder, about);
}

static void count_alarm(struct alarms *alarms, enum selkie_notification_kind kind) {
    alarms->suspects += kind == SELKIE_NOTIFY_MEMBER_SUSPECT;
    alarms->downs += kind == SELKIE_NOTIFY_MEMBER_DOWN;
    alarms->returns += kind == SELKIE_NOTIFY_MEMBER_UP;
}

/* `is_first`: no other member has raised this alarm and not taken it back. */
static void count_false_alarm(struct recorder *recorder, uint32_t observer, uint32_t about,
                              enum selkie_notification_kind kind, bool is_first) {
    struct alarm_totals *alarms = &recorder->alarms;
    struct bucket *bucket = &recorder->meter.bucket;
    bool is_down = kind == SELKIE_NOTIFY_MEMBER_DOWN;
    count_alarm(&alarms->about_healthy, kind);
    alarms->down_incidents += is_first && is_down;
    alarms->suspicion_incidents += is_first && kind == SELKIE_NOTIFY_MEMBER_SUSPECT;
    bucket->false_downs += is_down;
    bucket->false_suspects += kind == SELKIE_NOTIFY_MEMBER_SUSPECT;
    if (is_healthy(recorder, observer)) {
        count_alarm(&alarms->by_healthy, kind);
        bucket->healthy_false_downs += is_down;
    }
    if (is_down) {
        alarms->members_hit += !recorder->members[about].was_hit;
        recorder->members[about].was_hit = true;
        meter_track(&recorder->meter, about);
    }
}

static void judge(struct recorder *recorder, uint32_t observer, uint32_t about, uint64_t generation,
                  enum selkie_notification_kind kind, bool is_first) {
    recorder->meter.bucket.downs += kind == SELKIE_NOTIFY_MEMBER_DOWN;
    if (is_false_alarm(recorder, about, generation)) {
        count_false_alarm(recorder, observer, about, kind, is_first);
    } else if (is_about_this_life(recorder, about, generation) && is_healthy(recorder, observer)) {
        count_alarm(&recorder->alarms.about_impaired, kind);
    }
}

/* An observer knows an active member, perhaps under a former identity. */
static void notified_active(struct recorder *recorder, uint32_t observer, uint32_t about, uint64_t generation) {
    if (is_about_this_life(recorder, about, generation)) {
        arrivals_learned(&recorder->arrivals, observer, about, selkie_sim_now(recorder->sim));
    }
    if (is_healthy(recorder, observer)) {
        detection_learned(&recorder->detection, observer, about, generation);
    }
}

static void notified_up(struct recorder *recorder, uint32_t observer, uint32_t about, uint64_t generation) {
    notified_active(recorder, observer, about, generation);
    if (member_views_up(&recorder->views, observer, about)) {
        judge(recorder, observer, about, generation, SELKIE_NOTIFY_MEMBER_UP, false);
    }
}

static void notified_suspect_or_down(struct recorder *recorder, uint32_t observer, uint32_t about, uint64_t generation,
                                     enum selkie_notification_kind kind) {
    bool is_down = kind == SELKIE_NOTIFY_MEMBER_DOWN;
    bool is_first = is_down ? member_views_down(&recorder->views, observer, about)
                            : member_views_suspect(&recorder->views, observer, about);
    judge(recorder, observer, about, generation, kind, is_first);
    if (!is_false_alarm(recorder, about, generation)) {
        detection_notice(&recorder->detection, observer, about, generation, is_down, selkie_sim_now(recorder->sim));
    }
}

void recorder_notified(void *ctx, uint32_t member, const struct selkie_notification *notification) {
    struct recorder *recorder = ctx;
    const void *identity = notification->member.identity;
    if (!recorder->is_listening || identity == NULL) {
        return;
    }
    uint32_t about = selkie_sim_member_at(recorder->sim, identity);
    uint64_t generation = generation_of(recorder, identity);
    switch (notification->kind) {
    case SELKIE_NOTIFY_MEMBER_UP:
        notified_up(recorder, member, about, generation);
        break;
    case SELKIE_NOTIFY_MEMBER_DOWN:
    case SELKIE_NOTIFY_MEMBER_SUSPECT:
        notified_suspect_or_down(recorder, member, about, generation, notification->kind);
        break;
    case SELKIE_NOTIFY_RENAME: /* a suspicion was about the former identity */
        if (notification->member.state != SELKIE_DOWN) {
            notified_active(recorder, member, about, generation);
        }
        member_views_unsuspect(&recorder->views, member, about);
        break;
    case SELKIE_NOTIFY_MEMBER_REFUTED:
        member_views_unsuspect(&recorder->views, member, about);
        break;
    case SELKIE_NOTIFY_REJOIN:
        recorder->alarms.renewals += generation != generation_of(recorder, notification->old_identity);
        break;
    default:
        return;
    }
    update_agreement(recorder);
}

void recorder_sent(void *ctx, uint32_t from, uint32_t to, const struct selkie_header *header, const void *bytes,
                   size_t size) {
    struct recorder *recorder = ctx;
    (void)bytes;
    meter_sent(&recorder->meter, from, header->message, size);
    if (header->message == SELKIE_PING && to != SELKIE_SIM_NOBODY) {
        detection_ping(&recorder->detection, to, selkie_sim_now(recorder->sim));
    }
}

void recorder_sent_datagram(struct recorder *recorder, uint32_t from, size_t size) {
    meter_sent(&recorder->meter, from, SELKIE_MESSAGE_COUNT, size);
}

/* ---- Members start and end ---- */

void recorder_begin(struct recorder *recorder, selkie_sim *sim, uint32_t founders) {
    enum scenario_join join = recorder->scenario->join;
    recorder->sim = sim;
    recorder->founders = founders;
    recorder->is_listening = join == JOIN_TOGETHER || join == JOIN_SEQUENTIAL;
}

static void begin_life(struct recorder *recorder, uint32_t member) {
    recorder->members[member].runs = true;
    recorder->members[member].healthy_since_us = selkie_sim_now(recorder->sim);
    recorder->members[member].first_generation = current_generation(recorder, member);
    meter_member_started(&recorder->meter, member, selkie_sim_now(recorder->sim));
}

void recorder_acquainted(struct recorder *recorder) {
    uint8_t *live = memory_zeroed(1, bitset_size(recorder->scenario->members));
    for (uint32_t member = 0; member < recorder->scenario->members; member++) {
        if (selkie_sim_is_live(recorder->sim, member)) {
            bitset_put(live, member, true);
            begin_life(recorder, member);
            recorder->started++;
        }
    }
    member_views_acquaint(&recorder->views, live);
    free(live);
    recorder->is_listening = true;
    update_agreement(recorder);
}

static bool has_to_know(void *ctx, uint32_t other) {
    return is_healthy(ctx, other);
}

void recorder_member_started(struct recorder *recorder, uint32_t member) {
    uint64_t now_us = selkie_sim_now(recorder->sim);
    bool is_new = recorder->members[member].first_generation == 0, is_first = recorder->started == 0;
    recorder->started += is_new;
    begin_life(recorder, member);
    member_views_renew(&recorder->views, member);
    member_views_set_live(&recorder->views, member, true);
    detection_member_started(&recorder->detection, member, now_us);
    if (!is_first) {
        arrivals_begin(&recorder->arrivals, member, is_new, now_us, has_to_know, recorder);
    }
    if (is_healthy(recorder, member)) {
        arrivals_add_other(&recorder->arrivals, member);
    }
    update_agreement(recorder);
}

void recorder_member_left(struct recorder *recorder, uint32_t member) {
    count_healthy_time(recorder, member);
    recorder->members[member].runs = false;
    member_views_set_live(&recorder->views, member, false);
    detection_remove_observer(&recorder->detection, member);
    arrivals_member_ends(&recorder->arrivals, member);
    arrivals_remove_other(&recorder->arrivals, member, selkie_sim_now(recorder->sim));
    update_agreement(recorder);
}

void recorder_member_ends(struct recorder *recorder, uint32_t member) {
    const selkie *engine = selkie_sim_engine(recorder->sim, member);
    recorder_member_left(recorder, member);
    member_views_clear(&recorder->views, member);
    meter_member_ends(&recorder->meter, member, engine, selkie_sim_now(recorder->sim));
}

void recorder_member_paused(struct recorder *recorder, uint32_t member) {
    member_views_set_live(&recorder->views, member, false);
    update_agreement(recorder);
}

void recorder_member_resumed(struct recorder *recorder, uint32_t member) {
    member_views_set_live(&recorder->views, member, true);
    update_agreement(recorder);
}

/* ---- Events ---- */

static bool is_observer(void *ctx, uint32_t observer, uint32_t member) {
    const struct recorder *recorder = ctx;
    return is_healthy(recorder, observer) &&
           (selkie_sim_view(recorder->sim, observer, member) & (unsigned)SELKIE_SIM_SEES_ACTIVE) != 0;
}

static void impair(struct recorder *recorder, uint32_t member) {
    if (!recorder->members[member].is_impaired) {
        count_healthy_time(recorder, member);
        recorder->members[member].is_impaired = true;
        detection_remove_observer(&recorder->detection, member);
        arrivals_remove_other(&recorder->arrivals, member, selkie_sim_now(recorder->sim));
    }
}

/* After an event, a probe can still fail, and a suspicion can still end in Down. */
static uint64_t settled_us(const struct recorder *recorder, uint32_t member) {
    const uint64_t now_us = selkie_sim_now(recorder->sim), period_us = recorder->config.probe_period_us;
    if (recorder->views.of[member].suspects_at > 0 || now_us < period_us) {
        return 0;
    }
    return now_us - period_us;
}

void recorder_event_began(struct recorder *recorder, uint32_t event, const uint32_t *members, uint32_t count) {
    const struct event *details = &recorder->scenario->events[event];
    bool ends_life = details->kind == EVENT_CRASH || details->kind == EVENT_LEAVE;
    for (uint32_t i = 0; i < count && event_impairs(details); i++) {
        impair(recorder, members[i]);
    }
    for (uint32_t i = 0; i < count && event_is_noticeable(details); i++) {
        meter_track(&recorder->meter, members[i]);
    }
    if (!event_is_noticeable(details) || !scenario_measures(recorder->scenario, details->kind)) {
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct subject subject = {.member = members[i], .event = event, .at_us = selkie_sim_now(recorder->sim)};
        struct subject_context context = {.generation = current_generation(recorder, members[i]),
                                          .ends_life = ends_life,
                                          .settled_us = settled_us(recorder, members[i]),
                                          .observes = is_observer,
                                          .ctx = recorder};
        detection_begin(&recorder->detection, &subject, &context);
    }
}

void recorder_event_ended(struct recorder *recorder, uint32_t event, uint32_t member) {
    detection_event_ended(&recorder->detection, event, member, selkie_sim_now(recorder->sim));
}

/* ---- The result ---- */

void recorder_tick(struct recorder *recorder) {
    meter_tick(&recorder->meter, &recorder->views, selkie_sim_now(recorder->sim));
}

static void finish_meter(struct recorder *recorder) {
    uint64_t now_us = selkie_sim_now(recorder->sim);
    recorder_tick(recorder);
    meter_end_last_bucket(&recorder->meter, &recorder->views, now_us);
    for (uint32_t member = 0; member < recorder->scenario->members; member++) {
        const selkie *engine = selkie_sim_engine(recorder->sim, member);
        if (engine != NULL) {
            meter_member_ends(&recorder->meter, member, engine, now_us);
        }
    }
    meter_finish(&recorder->meter);
}

static void take_counters(const struct recorder *recorder, struct result *result) {
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(recorder->sim, &counters);
    result->load.lost = counters.lost;
    result->load.cut = counters.cut;
    result->load.overflowed = counters.overflowed;
    result->load.throttled = counters.throttled;
    result->load.unheard = counters.unheard;
    result->violations = counters.violations;
    if (recorder->scenario->checks) {
        result->detection_bound_us = selkie_sim_detection_bound_us(recorder->sim);
        result->convergence_bound_us = selkie_sim_convergence_bound_us(recorder->sim);
    }
}

void recorder_finish(struct recorder *recorder, struct result *result) {
    result->running = 0;
    for (uint32_t member = 0; member < recorder->scenario->members; member++) {
        result->running += recorder->members[member].runs;
        count_healthy_time(recorder, member);
    }
    result->agreed = selkie_sim_is_agreed(recorder->sim);
    result->joined_us = recorder->joined_us;
    result->agreed_us = recorder->agreed_us;
    result->duration_us = selkie_sim_now(recorder->sim);
    result->hash = selkie_sim_hash(recorder->sim);
    finish_meter(recorder);
    detection_finish(&recorder->detection);
    arrivals_finish(&recorder->arrivals);
    result->arrivals = recorder->arrivals.list;
    result->arrival_count = recorder->arrivals.count;
    result->subjects = recorder->detection.subjects;
    result->subject_count = recorder->detection.count;
    result->alarms = recorder->alarms;
    result->load = recorder->meter.load;
    result->series = recorder->meter.series;
    result->timeline = recorder->meter.timeline;
    result->sizes = meter_count_sizes(&recorder->meter);
    take_counters(recorder, result);
}
