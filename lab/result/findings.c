/* Decides what to say about a result, and whether it is good news. */
#include "lab/result/findings.h"

#include "cli/memory.h"
#include "lab/chart/chart.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void add(struct findings *findings, bool is_good, const char *format, ...) {
    struct finding *finding = &findings->list[findings->count++];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(finding->text, sizeof finding->text, format, arguments);
    va_end(arguments);
    finding->is_good = is_good;
}

static const char *format_seconds(char text[CHART_NUMBER_MOST], double seconds) {
    chart_number(text, seconds, CHART_SECONDS);
    return text;
}

/* ---- Members that crashed or left ---- */

/* "after 1.2 s", or "after 1.2 s in the median and 3 s at most" */
static void format_times(char text[DESCRIPTION_SIZE], struct sample *seconds) {
    char median[CHART_NUMBER_MOST], most[CHART_NUMBER_MOST];
    format_seconds(median, sample_at(seconds, 0.5));
    format_seconds(most, sample_at(seconds, 1));
    snprintf(text, DESCRIPTION_SIZE, seconds->count == 1 ? "after %s" : "after %s in the median and %s at most", median,
             most);
}

/* `back`: members that ran again before all others had noticed. */
static void add_endings(struct findings *findings, enum event_kind kind, struct sample *seconds, size_t back) {
    size_t count = seconds->count, never = sample_never(seconds);
    bool is_crash = kind == EVENT_CRASH;
    const char *verb = is_crash ? "crashed" : "left";
    char times[DESCRIPTION_SIZE];
    format_times(times, seconds);
    if (never == 0 && count == 1) {
        add(findings, true,
            is_crash ? "All others noticed the crash, %s." : "All others learned that the member left, %s.", times);
    } else if (never == 0) {
        add(findings, true,
            is_crash ? "All others noticed each of %zu crashes, %s." : "All others learned that %zu members left, %s.",
            count, times);
    } else if (never == back && count == 1) {
        add(findings, true, "The member that %s ran again before all others had noticed.", verb);
    } else if (never == back) {
        add(findings, true, "%zu of %zu members that %s ran again before all others had noticed.", back, count, verb);
    } else if (count == 1) {
        add(findings, false, "Not all others %s by the end.",
            is_crash ? "noticed the crash" : "learned that the member left");
    } else {
        add(findings, false, "%zu of %zu %s by the end.", never, count,
            is_crash ? "crashes were not noticed by all others" : "farewells did not reach all others");
    }
}

/* ---- Impaired members ---- */

static const struct {
    const char *before, *after;
} impaired_names[EVENT_KIND_COUNT] = {
    [EVENT_PAUSE] = {"paused ", ""},
    [EVENT_BLOCK] = {"blocked ", ""},
    [EVENT_SLOW] = {"slow ", ""},
    [EVENT_CLOCK] = {"", " with a wrong clock"},
    [EVENT_ISOLATE] = {"isolated ", ""},
    [EVENT_DEAF] = {"deaf ", ""},
    [EVENT_MUTE] = {"mute ", ""},
    [EVENT_CUT] = {"", " with cut links"},
    [EVENT_SPLIT] = {"", " split off"},
    [EVENT_LOSSY] = {"lossy ", ""},
    [EVENT_BANDWIDTH] = {"", " with little bandwidth"},
};

/* How many different members an event impaired, and how many of them others suspected and declared down. */
struct impaired {
    uint32_t members, suspected, down;
};

static struct impaired count_impaired(const struct result *result, enum event_kind kind) {
    enum { MEMBER = 1, SUSPECTED = 2, DOWN = 4 };
    struct impaired impaired = {0};
    uint8_t *states = memory_zeroed(result->scenario.members, sizeof *states);
    for (uint32_t i = 0; i < result->subject_count; i++) {
        const struct subject *subject = &result->subjects[i];
        if (subject_kind(result, subject) == kind && subject->observers > 0) {
            unsigned state = MEMBER | (subject->suspected.first_us != NEVER ? SUSPECTED : 0u) |
                             (subject->down.first_us != NEVER ? DOWN : 0u);
            states[subject->member] = (uint8_t)(states[subject->member] | state);
        }
    }
    for (uint32_t member = 0; member < result->scenario.members; member++) {
        impaired.members += (states[member] & MEMBER) != 0;
        impaired.suspected += (states[member] & SUSPECTED) != 0;
        impaired.down += (states[member] & DOWN) != 0;
    }
    free(states);
    return impaired;
}

/* "3 paused members" */
static const char *format_impaired(char text[DESCRIPTION_SIZE], uint32_t count, enum event_kind kind) {
    snprintf(text, DESCRIPTION_SIZE, "%" PRIu32 " %smember%s%s", count, impaired_names[kind].before,
             count == 1 ? "" : "s", impaired_names[kind].after);
    return text;
}

static void add_impaired(struct findings *findings, const struct result *result, enum event_kind kind) {
    struct impaired impaired = count_impaired(result, kind);
    char members[DESCRIPTION_SIZE];
    format_impaired(members, impaired.members, kind);
    if (impaired.members == 1) {
        add(findings, true, "The %s was %s.", members + strlen("1 "),
            impaired.down > 0        ? "declared down"
            : impaired.suspected > 0 ? "suspected, but not declared down"
                                     : "not suspected");
    } else if (impaired.suspected == 0) {
        add(findings, true, "None of %s was suspected.", members);
    } else if (impaired.down == impaired.members) {
        add(findings, true, "%s were declared down.", members);
    } else if (impaired.suspected == impaired.members && impaired.down == 0) {
        add(findings, true, "%s were suspected, none was declared down.", members);
    } else if (impaired.down == 0) {
        add(findings, true, "Of %s, %" PRIu32 " %s suspected, and none was declared down.", members, impaired.suspected,
            impaired.suspected == 1 ? "was" : "were");
    } else {
        add(findings, true, "Of %s, %" PRIu32 " %s suspected, and %" PRIu32 " declared down.", members,
            impaired.suspected, impaired.suspected == 1 ? "was" : "were", impaired.down);
    }
}

/* ---- Events ---- */

/* Members that crashed or left. */
static void add_ended(struct findings *findings, const struct result *result, enum event_kind kind) {
    struct sample seconds = {.count = 0};
    size_t back = 0;
    for (uint32_t i = 0; i < result->subject_count; i++) {
        const struct subject *subject = &result->subjects[i];
        if (subject_kind(result, subject) == kind && subject->observers > 0) {
            sample_add_seconds(&seconds, subject->down.all_us);
            back += subject->down.all_us == NEVER && subject->until_us != NEVER;
        }
    }
    add_endings(findings, kind, &seconds, back);
    sample_free(&seconds);
}

static void add_events(struct findings *findings, const struct result *result) {
    uint32_t unnoticeable = 0;
    for (unsigned i = 0; i < EVENT_KIND_COUNT; i++) {
        enum event_kind kind = (enum event_kind)i;
        if (result_count_subjects(result, kind) > 0) {
            (kind == EVENT_CRASH || kind == EVENT_LEAVE ? add_ended : add_impaired)(findings, result, kind);
        }
    }
    for (uint32_t i = 0; i < result->subject_count; i++) {
        unnoticeable += result->subjects[i].observers == 0;
    }
    if (unnoticeable > 0) {
        add(findings, true, "Nobody could notice what happened to %" PRIu32 " %smember%s.", unnoticeable,
            unnoticeable < result->subject_count ? "other " : "", unnoticeable == 1 ? "" : "s");
    }
}

/* ---- Members that joined ---- */

/* `last_us`: when the last of them started. */
static void add_strangers(struct findings *findings, const struct result *result, const struct sample *seconds,
                          const char *kind, const char *verb, uint64_t last_us) {
    char after[DESCRIPTION_SIZE];
    add(findings, false, "%zu of %zu %s member%s %s all others at the end, %s after the last start.",
        sample_never(seconds), seconds->count, kind, seconds->count == 1 ? "" : "s", verb,
        describe_rounded_duration(after, result->duration_us - last_us));
}

static void add_arrivals(struct findings *findings, const struct result *result, bool is_new) {
    struct sample knows = {.count = 0}, known = {.count = 0};
    char knows_after[DESCRIPTION_SIZE], known_after[DESCRIPTION_SIZE];
    const char *kind = is_new ? "new" : "restarted";
    uint64_t last_us = 0;
    for (uint32_t i = 0; i < result->arrival_count; i++) {
        const struct arrival *arrival = &result->arrivals[i];
        if (arrival->is_new == is_new) {
            sample_add_seconds(&knows, arrival->knows_all_us);
            sample_add_seconds(&known, arrival->known_by_all_us);
            last_us = arrival->at_us;
        }
    }
    if (knows.count == 0) {
        return;
    }
    format_times(knows_after, &knows);
    format_times(known_after, &known);
    if (sample_never(&knows) > 0) {
        add_strangers(findings, result, &knows, kind, "did not know", last_us);
    } else if (sample_never(&known) > 0) {
        add_strangers(findings, result, &known, kind, "were not known to", last_us);
    } else if (knows.count == 1) {
        add(findings, true, "The %s member knew all others %s, and all others knew it %s.", kind, knows_after,
            known_after);
    } else {
        add(findings, true, "%zu %s members knew all others %s. All others knew them %s.", knows.count, kind,
            knows_after, known_after);
    }
    sample_free(&knows);
    sample_free(&known);
}

/* ---- False alarms and agreement ---- */

/* exp(-3) is 5 %: with three expected incidents, there is none so rarely. */
double incident_rate_bound(double exposure_s) {
    return exposure_s > 0 ? -log(0.05) / (exposure_s / 3600) : NAN;
}

static void add_false_alarms(struct findings *findings, const struct alarm_totals *alarms) {
    const char *only = alarms->by_healthy.downs == 0 ? ", but only by members to which something happened" : "";
    if (alarms->about_healthy.downs > 0) {
        add(findings, false, "%" PRIu32 " healthy %s declared down, in %" PRIu64 " %s%s.", alarms->members_hit,
            alarms->members_hit == 1 ? "member was" : "members were", alarms->down_incidents,
            alarms->down_incidents == 1 ? "incident" : "incidents", only);
    } else if (alarms->suspicion_incidents == 1) {
        add(findings, true, "No healthy member was declared down. One was suspected, once.");
    } else if (alarms->suspicion_incidents > 1) {
        add(findings, true, "No healthy member was declared down. Healthy members were suspected %" PRIu64 " times.",
            alarms->suspicion_incidents);
    } else {
        add(findings, true, "No healthy member was suspected or declared down.");
    }
}

static void add_agreement(struct findings *findings, const struct result *result) {
    char time[DESCRIPTION_SIZE];
    bool joins = result->scenario.join == JOIN_TOGETHER || result->scenario.join == JOIN_SEQUENTIAL;
    if (joins && result->joined_us == NEVER) {
        add(findings, false, "At no time did all members know each other.");
    } else if (joins && result->joined_us != 0) {
        add(findings, true, "All members knew each other for the first time after %s.",
            describe_rounded_duration(time, result->joined_us));
    }
    if (!result->agreed) {
        add(findings, false, "At the end, the members do not agree on who is there.");
    } else if (result->agreed_us == NEVER) {
        add(findings, true, "At the end, the members of each partition agree on who is there.");
    } else if (result->agreed_us == 0) {
        add(findings, true, "All members agreed on who is there all the time.");
    } else {
        add(findings, true, "At the end, all members agree on who is there, since %s.",
            describe_rounded_duration(time, result->agreed_us));
    }
}

static void add_violations(struct findings *findings, uint64_t violations) {
    if (violations > 0) {
        add(findings, false, "%" PRIu64 " of the simulator's checks failed. This is a bug: please report it.",
            violations);
    }
}

/* "never" can mean that the run was too short. */
static void add_short_run(struct findings *findings, const struct scenario *scenario,
                          const struct selkie_config *config, uint64_t end_us, const char *point) {
    uint64_t longer_us = longer_duration_us(scenario, config, end_us);
    if (longer_us > 0) {
        add(findings, false, "The run%s%s was too short for suspicions to end: use --duration %" PRIu64 "s or longer.",
            *point != '\0' ? " with " : "", point, longer_us / 1000000);
    }
}

void findings_of_run(struct findings *findings, const struct result *result) {
    bool is_unnoticed = false;
    findings->count = 0;
    for (uint32_t i = 0; i < result->subject_count; i++) {
        is_unnoticed = is_unnoticed || result->subjects[i].informed < result->subjects[i].observers;
    }
    add_events(findings, result);
    add_arrivals(findings, result, true);
    add_arrivals(findings, result, false);
    if (is_unnoticed) {
        add_short_run(findings, &result->scenario, &result->config, result->duration_us, "");
    }
    add_false_alarms(findings, &result->alarms);
    add_agreement(findings, result);
    add_violations(findings, result->violations);
}

/* ---- Many runs ---- */

struct totals {
    uint32_t runs, agreed, points_with_alarms;
    uint64_t violations;
    double incidents;
    double least_exposure_s; /* each point has a rate of its own, so their times do not add up */
};

static struct totals add_up(const struct sweep_result *result) {
    struct totals totals = {.least_exposure_s = INFINITY};
    for (uint32_t i = 0; i < result->count; i++) {
        const struct summary *summary = &result->points[i].summary;
        const struct sample *incidents = &summary->samples[SAMPLE_down_incidents];
        double sum = sample_mean(incidents) * (double)incidents->count;
        totals.runs += summary->runs;
        totals.agreed += summary->runs_agreed;
        totals.violations += summary->violations;
        totals.least_exposure_s = fmin(totals.least_exposure_s, summary->exposure.down_s);
        totals.incidents += sum;
        totals.points_with_alarms += sum > 0;
    }
    return totals;
}

/* The point whose runs should be longest. */
static void add_short_point(struct findings *findings, const struct sweep_result *result) {
    const struct point *longest = NULL;
    uint64_t longest_us = 0;
    for (uint32_t i = 0; i < result->count; i++) {
        const struct point *point = &result->points[i];
        struct selkie_config config;
        scenario_config(&point->scenario, &config);
        uint64_t longer_us = longer_duration_us(&point->scenario, &config, point->scenario.duration_us);
        if (point->summary.informed < point->summary.observers && longer_us > longest_us) {
            longest = point;
            longest_us = longer_us;
        }
    }
    if (longest != NULL) {
        struct selkie_config config;
        char name[200];
        scenario_config(&longest->scenario, &config);
        sweep_format_point(name, sizeof name, result->sweep, longest->values);
        add_short_run(findings, &longest->scenario, &config, longest->scenario.duration_us, name);
    }
}

/* The only kind of event that others can notice, or EVENT_KIND_COUNT if there are none or several. */
static enum event_kind only_kind(const struct scenario *scenario) {
    enum event_kind found = EVENT_KIND_COUNT;
    for (uint32_t i = 0; i < scenario->event_count; i++) {
        const struct event *event = &scenario->events[i];
        bool is_measured = event_is_noticeable(event) && scenario_measures(scenario, event->kind);
        if (is_measured && found != EVENT_KIND_COUNT && found != event->kind) {
            return EVENT_KIND_COUNT;
        }
        found = is_measured ? event->kind : found;
    }
    return found;
}

static void add_endings_of_sweep(struct findings *findings, const struct sweep_result *result, enum event_kind kind) {
    struct sample seconds = {.count = 0};
    size_t back = 0;
    for (uint32_t i = 0; i < result->count; i++) {
        const struct sample *all_us = &result->points[i].summary.samples[SAMPLE_all_down];
        back += result->points[i].summary.ended_unnoticed;
        for (size_t value = 0; value < all_us->count; value++) {
            sample_add(&seconds, all_us->values[value] / 1e6);
        }
    }
    if (seconds.count > 0) {
        add_endings(findings, kind, &seconds, back);
    }
    sample_free(&seconds);
}

static void add_impaired_of_sweep(struct findings *findings, const struct sweep_result *result, enum event_kind kind) {
    const char *before = impaired_names[kind].before, *after = impaired_names[kind].after;
    const struct point *first = NULL;
    uint32_t points = 0;
    char name[200];
    for (uint32_t i = 0; i < result->count; i++) {
        const struct sample *first_down = &result->points[i].summary.samples[SAMPLE_first_down];
        if (sample_never(first_down) < first_down->count) {
            first = first == NULL ? &result->points[i] : first;
            points++;
        }
    }
    if (points == 0) {
        add(findings, true, "No %smember%s was declared down in any run.", before, after);
    } else if (points == result->count) {
        add(findings, true, "Some %smembers%s were declared down%s.", before, after,
            points > 1 ? " with each of the values" : "");
    } else {
        sweep_format_point(name, sizeof name, result->sweep, first->values);
        add(findings, true,
            "Some %smembers%s were declared down with %" PRIu32 " of %" PRIu32 " values, the first being %s.", before,
            after, points, result->count, name);
    }
}

static void add_events_of_sweep(struct findings *findings, const struct sweep_result *result) {
    enum event_kind kind = only_kind(&result->points[0].scenario);
    if (kind == EVENT_CRASH || kind == EVENT_LEAVE) {
        add_endings_of_sweep(findings, result, kind);
    } else if (kind != EVENT_KIND_COUNT) {
        add_impaired_of_sweep(findings, result, kind);
    }
}

void findings_of_sweep(struct findings *findings, const struct sweep_result *result) {
    struct totals totals = add_up(result);
    char rate[CHART_NUMBER_MOST], incidents[CHART_NUMBER_MOST];
    findings->count = 0;
    add_events_of_sweep(findings, result);
    if (totals.incidents > 0) {
        chart_number(incidents, totals.incidents, CHART_NUMBER);
        add(findings, false,
            "Healthy members were declared down in %s incidents; %" PRIu32 " of %" PRIu32 " points had some.",
            incidents, totals.points_with_alarms, result->count);
    } else if (totals.least_exposure_s == 0) {
        add(findings, true, "No healthy member was declared down in any run, but a suspicion can outlast a run.");
    } else {
        chart_number(rate, incident_rate_bound(totals.least_exposure_s), CHART_RATE);
        add(findings, true,
            "No healthy member was declared down in any run: with 95 %% confidence, this happens at most %s times per "
            "member-hour.",
            rate);
    }
    add_short_point(findings, result);
    if (totals.agreed == totals.runs) {
        add(findings, true, "At the end of every run, all members agreed on who was there.");
    } else {
        add(findings, false, "At the end of %" PRIu32 " of %" PRIu32 " runs, they did not agree on who was there.",
            totals.runs - totals.agreed, totals.runs);
    }
    add_violations(findings, totals.violations);
}
