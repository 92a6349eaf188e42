/* A report begins with the findings. Then come the scenario, and tables with the details. */
#include "lab/text_report.h"

#include "cli/human.h"
#include "cli/memory.h"
#include "cli/table.h"
#include "lab/chart/number.h"
#include "lab/result/findings.h"
#include "lab/scenario/scenario_print.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

static const char *plural(uint64_t count) {
    return count == 1 ? "" : "s";
}

static void print_findings(FILE *out, const struct findings *findings) {
    for (unsigned i = 0; i < findings->count; i++) {
        char *text = memory_copy(findings->list[i].text);
        number_text_to_ascii(text);
        fprintf(out, "%s\n", text);
        free(text);
    }
}

/* ---- The scenario ---- */

static void print_link(FILE *out, const struct selkie_sim_link *link) {
    char low[VALUE_TEXT_SIZE], high[VALUE_TEXT_SIZE], share[VALUE_TEXT_SIZE];
    format_duration(low, link->latency_us);
    format_duration(high, link->latency_high_us);
    if (link->latency == SELKIE_SIM_CONSTANT) {
        fprintf(out, "takes %s", low);
    } else if (link->latency == SELKIE_SIM_UNIFORM) {
        fprintf(out, "takes %s to %s", low, high);
    } else {
        fprintf(out, "takes up to %s in half of all cases, and up to %s in 99 of 100", low, high);
    }
    if (link->loss_ppm > 0) {
        fprintf(out, ", %s are lost", format_percentage(share, link->loss_ppm));
    }
    if (link->duplicate_ppm > 0) {
        fprintf(out, ", %s arrive twice", format_percentage(share, link->duplicate_ppm));
    }
    if (link->reorder_ppm > 0) {
        fprintf(out, ", %s are delayed", format_percentage(share, link->reorder_ppm));
    }
}

static void print_scenario(FILE *out, const struct scenario *scenario) {
    struct selkie_config config;
    char members[HUMAN_TEXT_SIZE], duration[VALUE_TEXT_SIZE], text[EVENT_TEXT_SIZE], period[VALUE_TEXT_SIZE];
    scenario_config(scenario, &config);
    fprintf(out, "%s %s%s for %s, %s, a probe each %s; a packet ", human_count(members, scenario->members),
            scenario->nodes ? "node" : "member", plural(scenario->members),
            format_duration(duration, scenario->duration_us), engine_preset_names[scenario->engine.preset],
            format_duration(period, config.probe_period_us));
    print_link(out, &scenario->link);
    fprintf(out, "\n");
    if (member_groups_have_region(&scenario->groups)) {
        fprintf(out, "  between regions it also ");
        print_link(out, &scenario->regional_link);
        fprintf(out, "\n");
    }
    for (uint32_t event = 0; event < scenario->event_count; event++) {
        fprintf(out, "  %s %s\n", event_kind_name(scenario->events[event].kind),
                event_format(text, &scenario->events[event], &scenario->groups));
    }
}

static void print_command(FILE *out, const struct scenario *scenario, const struct sweep *sweep) {
    fprintf(out, "\nAgain: selkie sim");
    scenario_print_flags(out, scenario, sweep);
    fprintf(out, "\n");
}

/* ---- Tables of samples ---- */

typedef const char *format_value(char text[HUMAN_TEXT_SIZE], double value);

/* A single value needs no percentiles. */
static void begin_samples(struct table *table, const char *title, bool has_one_value, const char *last_column) {
    table_begin(table, has_one_value ? 2 : last_column != NULL ? 6 : 5, 1);
    table->widths[0] = 44;
    table_add(table, title);
    for (unsigned i = 1; i < table->columns; i++) {
        static const char *const shares[] = {"median", "90 %", "99 %", "maximum"};
        table->widths[i] = 8;
        table_add(table, has_one_value ? "" : i <= 4 ? shares[i - 1] : last_column);
    }
}

static void add_sample(struct table *table, const char *name, struct sample *sample, format_value *format) {
    static const double shares[] = {0.5, 0.9, 0.99, 1};
    char text[HUMAN_TEXT_SIZE];
    snprintf(text, sizeof text, "  %s", name);
    table_add(table, text);
    for (unsigned i = 1; i < table->columns && i <= 4; i++) {
        table_add(table, format(text, sample_at(sample, shares[i - 1])));
    }
    if (table->columns > 5) {
        size_t never = sample_never(sample);
        table_add(table, never == 0 ? "-" : human_count(text, never));
    }
}

/* ---- Detection ---- */

static void print_unnoticeable(FILE *out, uint64_t count) {
    char text[HUMAN_TEXT_SIZE];
    if (count > 0) {
        fprintf(out, "\nSomething happened to %s member%s when no other could notice\n", human_count(text, count),
                plural(count));
    }
}

/* Members that leave are not suspected. */
static void add_detection(struct table *table, struct sample *samples, bool is_leave) {
    struct sample *first_down = &samples[SAMPLE_first_down];
    if (!is_leave) {
        const struct sample *first_ping = &samples[SAMPLE_first_ping];
        if (sample_never(first_ping) < first_ping->count) { /* packets of nodes cannot be read */
            add_sample(table, "first probed", &samples[SAMPLE_first_ping], human_duration);
        }
        add_sample(table, "first suspected", &samples[SAMPLE_first_suspect], human_duration);
        add_sample(table, "suspected by all", &samples[SAMPLE_all_suspect], human_duration);
    }
    add_sample(table, is_leave ? "known to have left" : "declared down", first_down, human_duration);
    if (sample_never(first_down) < first_down->count) {
        add_sample(table, "... by half of the others", &samples[SAMPLE_half_down], human_duration);
        add_sample(table, "... by 99 of 100", &samples[SAMPLE_most_down], human_duration);
        add_sample(table, "... by all", &samples[SAMPLE_all_down], human_duration);
    }
}

/* `event`: " (crash)", or "" for several kinds */
static void print_detection(FILE *out, struct summary *summary, const char *event, bool is_leave) {
    char title[100], count[HUMAN_TEXT_SIZE], observers[HUMAN_TEXT_SIZE];
    struct table table;
    uint64_t noticeable = summary->subjects - summary->unnoticeable;
    print_unnoticeable(out, summary->unnoticeable);
    if (noticeable == 0) {
        return;
    }
    snprintf(title, sizeof title, "After the event%s, %s member%s", event, human_count(count, noticeable),
             noticeable == 1 ? " was" : "s were");
    begin_samples(&table, title, noticeable == 1, "never");
    add_detection(&table, summary->samples, is_leave);
    fprintf(out, "\n");
    table_end(&table, out);
    if (summary->informed > 0 && summary->informed < summary->observers) {
        fprintf(out, "  In %s of %s pairs, the one declared the other down\n", human_count(count, summary->informed),
                human_count(observers, summary->observers));
    }
}

/* Each kind of event has a table: that a slow member is never declared down is good, but not for a crashed one. */
static void print_detections(FILE *out, const struct result *result) {
    for (unsigned i = 0; i < EVENT_KIND_COUNT; i++) {
        enum event_kind kind = (enum event_kind)i;
        char event[32];
        struct summary *summary = memory_zeroed(1, sizeof *summary);
        for (uint32_t subject = 0; subject < result->subject_count; subject++) {
            if (subject_kind(result, &result->subjects[subject]) == kind) {
                summary_add_subject(summary, &result->subjects[subject]);
            }
        }
        snprintf(event, sizeof event, " (%s)", event_kind_name(kind));
        print_detection(out, summary, event, kind == EVENT_LEAVE);
        summary_free(summary);
        free(summary);
    }
}

/* ---- Joining ---- */

/* New members, and those that ran before. */
static void print_arrivals(FILE *out, const struct result *result, bool is_new) {
    struct summary *summary = memory_zeroed(1, sizeof *summary);
    const struct sample *sample = &summary->samples[SAMPLE_knows_all];
    char title[100], count[HUMAN_TEXT_SIZE];
    struct table table;
    for (uint32_t i = 0; i < result->arrival_count; i++) {
        if (result->arrivals[i].is_new == is_new) {
            summary_add_arrival(summary, &result->arrivals[i]);
        }
    }
    if (sample->count > 0) {
        snprintf(title, sizeof title, "After the start, %s %s member%s", human_count(count, sample->count),
                 is_new ? "new" : "restarted", plural(sample->count));
        begin_samples(&table, title, sample->count == 1, "never");
        add_sample(&table, "knew all others", &summary->samples[SAMPLE_knows_all], human_duration);
        add_sample(&table, sample->count == 1 ? "was known to all others" : "were known to all others",
                   &summary->samples[SAMPLE_known_by_all], human_duration);
        fprintf(out, "\n");
        table_end(&table, out);
    }
    summary_free(summary);
    free(summary);
}

/* ---- False alarms ---- */

/* How many incidents there were, or how rare they are if there were none. */
static void print_false_alarms(FILE *out, const char *what, uint64_t incidents, uint64_t all, uint64_t by_healthy,
                               double healthy_s, double exposure_s) {
    char number[HUMAN_TEXT_SIZE], rate[HUMAN_TEXT_SIZE], pairs[HUMAN_TEXT_SIZE], healthy[HUMAN_TEXT_SIZE];
    double hours = healthy_s / 3600;
    if (all == 0 && hours == 0) {
        fprintf(out, "  %s: none, because no member was healthy\n", what);
        return;
    }
    if (all == 0 && exposure_s == 0) {
        fprintf(out, "  %s: none, but the run was too short to bound the rate\n", what);
        return;
    }
    if (all == 0) {
        fprintf(out, "  %s: none; with 95 %% confidence, at most %s per member-hour\n", what,
                human_number(rate, incident_rate_bound(exposure_s)));
        return;
    }
    fprintf(out,
            "  %s: %s incident%s, or %s per member-hour; in %s pair%s of members, %s of them with a healthy observer\n",
            what, human_count(number, incidents), plural(incidents), human_number(rate, (double)incidents / hours),
            human_count(pairs, all), plural(all), human_count(healthy, by_healthy));
}

static void print_alarms(FILE *out, const struct result *result) {
    const struct alarm_totals *alarms = &result->alarms;
    const struct alarms *all = &alarms->about_healthy, *by_healthy = &alarms->by_healthy,
                        *impaired = &alarms->about_impaired;
    char suspects[HUMAN_TEXT_SIZE], downs[HUMAN_TEXT_SIZE], returns[HUMAN_TEXT_SIZE];
    fprintf(out, "\nFalse alarms, about healthy members\n");
    print_false_alarms(out, "declared down", alarms->down_incidents, all->downs, by_healthy->downs, alarms->healthy_s,
                       alarms->exposure.down_s);
    print_false_alarms(out, "suspected", alarms->suspicion_incidents, all->suspects, by_healthy->suspects,
                       alarms->healthy_s, alarms->exposure.suspect_s);
    if (impaired->suspects + impaired->downs > 0) {
        fprintf(out, "\nNotifications about impaired members, at healthy ones: %s suspected, %s down, %s back\n",
                human_count(suspects, impaired->suspects), human_count(downs, impaired->downs),
                human_count(returns, impaired->returns));
    }
    if (alarms->renewals > 0) {
        fprintf(out, "\nRunning members learned %s time%s that they were declared down, and renewed their identity\n",
                human_count(suspects, alarms->renewals), plural(alarms->renewals));
    }
}

/* ---- Load ---- */

static void print_load(FILE *out, struct summary *summary, struct sample *bucket_bytes) {
    struct sample *samples = summary->samples;
    const struct traffic *traffic = &summary->traffic;
    char number[HUMAN_TEXT_SIZE], bytes[HUMAN_TEXT_SIZE], largest[HUMAN_TEXT_SIZE];
    struct table table;
    begin_samples(&table, "Load of each member, a second", false, NULL);
    add_sample(&table, "packets sent", &samples[SAMPLE_sent_packets], human_number);
    add_sample(&table, "bytes sent", &samples[SAMPLE_sent_bytes], human_bytes);
    add_sample(&table, "packets received", &samples[SAMPLE_received_packets], human_number);
    add_sample(&table, "bytes received", &samples[SAMPLE_received_bytes], human_bytes);
    if (bucket_bytes != NULL) {
        add_sample(&table, "bytes sent, in each second", bucket_bytes, human_bytes);
    }
    fprintf(out, "\n");
    table_end(&table, out);
    fprintf(out, "  %s packets with %s; the largest has %s\n", human_count(number, traffic->packets),
            human_bytes(bytes, (double)traffic->bytes), human_bytes(largest, (double)traffic->largest_packet));
}

struct part {
    const char *name;
    uint64_t count;
};

/* "  of those: 3 ping, 2 ack"; nothing if all counts are 0 */
static void print_parts(FILE *out, const char *title, const struct part *parts, size_t count) {
    bool is_first = true;
    for (size_t i = 0; i < count; i++) {
        char number[HUMAN_TEXT_SIZE];
        if (parts[i].count > 0) {
            fprintf(out, "%s%s %s %s", is_first ? "  " : "", is_first ? title : ",",
                    human_count(number, parts[i].count), parts[i].name);
            is_first = false;
        }
    }
    fprintf(out, "%s", is_first ? "" : "\n");
}

static void print_packets(FILE *out, const struct load *load) {
    struct part messages[SELKIE_MESSAGE_COUNT];
    const struct part losses[] = {{"lost by the network", load->lost},
                                  {"cut off", load->cut},
                                  {"without room in the inbox", load->overflowed},
                                  {"over the bandwidth", load->throttled},
                                  {"to a member that did not run", load->unheard}};
    for (int message = 0; message < SELKIE_MESSAGE_COUNT; message++) {
        messages[message] = (struct part){selkie_message_name(message), load->traffic.packets_of[message]};
    }
    print_parts(out, "of those:", messages, SELKIE_MESSAGE_COUNT);
    print_parts(out, "did not arrive:", losses, sizeof losses / sizeof *losses);
}

/* ---- One run ---- */

static void print_end(FILE *out, const struct result *result) {
    char running[HUMAN_TEXT_SIZE], time[HUMAN_TEXT_SIZE], sizes[HUMAN_TEXT_SIZE];
    fprintf(out, "\nAt the end, after %s, %s member%s. ", human_duration(time, (double)result->duration_us),
            human_count(running, result->running), result->running == 1 ? " runs" : "s run");
    if (result->sizes == 1) {
        fprintf(out, "All saw the same size of the cluster, all the time.\n");
    } else {
        fprintf(out, "Members saw %s different sizes of the cluster.\n", human_count(sizes, result->sizes));
    }
}

/* These checks come due only in a cluster that is calm for long, which many runs never are. */
static void print_late_check(FILE *out, enum selkie_sim_check check, uint64_t bound_us, uint64_t duration_us) {
    char time[HUMAN_TEXT_SIZE];
    fprintf(out, "  %s ", selkie_sim_check_name(check));
    if (bound_us == SELKIE_SIM_NEVER) {
        fprintf(out, "is not checked with these settings\n");
        return;
    }
    fprintf(out, "is checked only after at least %s without faults%s\n", human_duration(time, (double)bound_us),
            bound_us > duration_us ? ", so not in this run" : "");
}

static void print_violations(FILE *out, const struct result *result) {
    char count[HUMAN_TEXT_SIZE];
    if (result->violation != NULL) {
        fprintf(out, "\nA check failed %s time%s, first at %.6f s: %s: %s\n", human_count(count, result->violations),
                plural(result->violations), (double)result->violation_us / 1e6,
                selkie_sim_check_name(result->violation_check), result->violation);
    } else if (result->scenario.checks) {
        fprintf(out, "\nNo check failed.\n");
        print_late_check(out, SELKIE_SIM_CHECK_DETECTION, result->detection_bound_us, result->duration_us);
        print_late_check(out, SELKIE_SIM_CHECK_CONVERGENCE, result->convergence_bound_us, result->duration_us);
    }
}

void text_report_run(FILE *out, const struct result *result) {
    struct summary *summary = memory_zeroed(1, sizeof *summary);
    struct sample bucket_bytes = {.count = 0};
    struct findings findings;
    summary_add_result(summary, result);
    sample_add_all(&bucket_bytes, &result->load.bucket_bytes);
    findings_of_run(&findings, result);
    print_findings(out, &findings);
    fprintf(out, "\n");
    print_scenario(out, &result->scenario);
    print_detections(out, result);
    print_arrivals(out, result, true);
    print_arrivals(out, result, false);
    print_alarms(out, result);
    print_load(out, summary, result->series.step_us == SELKIE_S(1) ? &bucket_bytes : NULL);
    print_packets(out, &result->load);
    print_end(out, result);
    print_violations(out, result);
    print_command(out, &result->scenario, NULL);
    sample_free(&bucket_bytes);
    summary_free(summary);
    free(summary);
}

/* ---- Many runs ---- */

/* Columns about members to which something happened, or that joined, are left out if there are none. */
enum column_kind { ALWAYS, DETECTION, JOINING, COLUMN_KIND_COUNT };

struct column {
    const char *head[2];
    double share; /* which percentile of the sample, or one of those below */
    format_value *format;
    enum summary_sample sample;
    enum column_kind kind;
};

#define MEAN (-1.0)
#define PER_MEMBER_HOUR (-2.0)

static const struct column columns[] = {
    {{"first", "suspected"}, 0.5, human_duration, SAMPLE_first_suspect, DETECTION},
    {{"first", "down"}, 0.5, human_duration, SAMPLE_first_down, DETECTION},
    {{"all down,", "median"}, 0.5, human_duration, SAMPLE_all_down, DETECTION},
    {{"all down,", "99 %"}, 0.99, human_duration, SAMPLE_all_down, DETECTION},
    {{"knows all,", "median"}, 0.5, human_duration, SAMPLE_knows_all, JOINING},
    {{"known to", "all, median"}, 0.5, human_duration, SAMPLE_known_by_all, JOINING},
    {{"incidents per", "member-hour"}, PER_MEMBER_HOUR, human_number, SAMPLE_down_incidents, ALWAYS},
    {{"false", "alarms"}, MEAN, human_number, SAMPLE_false_downs, ALWAYS},
    {{"by", "healthy"}, MEAN, human_number, SAMPLE_healthy_false_downs, ALWAYS},
    {{"false", "suspicions"}, MEAN, human_number, SAMPLE_false_suspects, ALWAYS},
    {{"", "flaps"}, MEAN, human_number, SAMPLE_flaps, ALWAYS},
    {{"packets/s", "a member"}, MEAN, human_number, SAMPLE_sent_packets, ALWAYS},
    {{"bytes/s", "a member"}, MEAN, human_bytes, SAMPLE_sent_bytes, ALWAYS},
};
enum { COLUMN_COUNT = sizeof columns / sizeof *columns };

/* If there were none, this is an upper bound of the rate. */
static void format_hourly(char text[HUMAN_TEXT_SIZE], const struct column *column, const struct summary *summary) {
    const struct sample *sample = &summary->samples[column->sample];
    double sum = sample_mean(sample) * (double)sample->count;
    char number[HUMAN_TEXT_SIZE];
    if (sum > 0) {
        column->format(text, sum / summary->healthy_s * 3600);
    } else if (summary->exposure.down_s > 0) {
        snprintf(text, HUMAN_TEXT_SIZE, "<%.30s",
                 column->format(number, incident_rate_bound(summary->exposure.down_s)));
    } else {
        snprintf(text, HUMAN_TEXT_SIZE, "unknown");
    }
}

static void add_value(struct table *table, const struct column *column, struct summary *summary) {
    struct sample *sample = &summary->samples[column->sample];
    char text[HUMAN_TEXT_SIZE];
    if (column->share <= PER_MEMBER_HOUR) {
        format_hourly(text, column, summary);
        table_add(table, text);
    } else {
        double value = column->share <= MEAN ? sample_mean(sample) : sample_at(sample, column->share);
        table_add(table, column->format(text, value));
    }
}

static void add_heads(struct table *table, const struct sweep *sweep, const bool shown[COLUMN_KIND_COUNT]) {
    for (unsigned line = 0; line < 2; line++) {
        for (uint32_t axis = 0; axis < sweep->axis_count; axis++) {
            table_add(table, line == 1 ? sweep->axes[axis].name : "");
        }
        for (size_t i = 0; i < COLUMN_COUNT; i++) {
            if (shown[columns[i].kind]) {
                table_add(table, columns[i].head[line]);
            }
        }
        table_add(table, line == 0 ? "" : "agreed");
    }
}

static void add_point(struct table *table, const struct sweep *sweep, struct point *point,
                      const bool shown[COLUMN_KIND_COUNT]) {
    char text[HUMAN_TEXT_SIZE];
    for (uint32_t axis = 0; axis < sweep->axis_count; axis++) {
        table_add(table, sweep->axes[axis].values[point->values[axis]]);
    }
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        if (shown[columns[i].kind]) {
            add_value(table, &columns[i], &point->summary);
        }
    }
    snprintf(text, sizeof text, "%" PRIu32 "/%" PRIu32, point->summary.runs_agreed, point->summary.runs);
    table_add(table, text);
}

static void print_points(FILE *out, struct sweep_result *result) {
    const struct sweep *sweep = result->sweep;
    struct table table;
    bool shown[COLUMN_KIND_COUNT] = {[ALWAYS] = true};
    unsigned count = sweep->axis_count + 1; /* "agreed" */
    for (uint32_t point = 0; point < result->count; point++) {
        const struct summary *summary = &result->points[point].summary;
        shown[DETECTION] = shown[DETECTION] || summary->subjects > 0;
        shown[JOINING] = shown[JOINING] || summary->samples[SAMPLE_knows_all].count > 0;
    }
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        count += shown[columns[i].kind];
    }
    table_begin(&table, count, sweep->axis_count);
    add_heads(&table, sweep, shown);
    for (uint32_t point = 0; point < result->count; point++) {
        add_point(&table, sweep, &result->points[point], shown);
    }
    fprintf(out, "\n");
    table_end(&table, out);
}

static void print_notes(FILE *out, const struct scenario *scenario) {
    char kinds[DESCRIPTION_SIZE];
    unsigned count;
    describe_noticeable_kinds(kinds, scenario, &count);
    fprintf(out,
            "\nAn incident is a healthy member that others declare down, however many do. False alarms, suspicions\n"
            "and flaps count each pair of members, and are means of a run.\n");
    if (count > 1) {
        fprintf(out, "Times are those of all events together: %s.\n", kinds);
    }
}

/* The scenario without the sweep may have values that no point has. */
static void print_first_point(FILE *out, const struct sweep_result *result) {
    fprintf(out, "\n");
    if (result->count > 1) {
        char name[200];
        sweep_format_point(name, sizeof name, result->sweep, result->points[0].values);
        fprintf(out, "The first point, %s:\n", name);
    }
    print_scenario(out, &result->points[0].scenario);
}

void text_report_sweep(FILE *out, const struct scenario *scenario, struct sweep_result *result) {
    struct findings findings;
    uint32_t runs = 0;
    for (uint32_t point = 0; point < result->count; point++) {
        runs += result->points[point].summary.runs;
    }
    findings_of_sweep(&findings, result);
    print_findings(out, &findings);
    print_first_point(out, result);
    fprintf(out, "%" PRIu32 " point%s, %" PRIu32 " run%s\n", result->count, plural(result->count), runs, plural(runs));
    print_points(out, result);
    print_notes(out, scenario);
    if (result->count == 1) {
        print_detection(out, &result->points[0].summary, "", false);
        print_load(out, &result->points[0].summary, NULL);
    }
    print_command(out, scenario, result->sweep);
}
