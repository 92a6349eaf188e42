/* The page of many runs: what was varied, the findings, a table of the points, the charts, and all that was
 * measured. */
#include "lab/page/html.h"
#include "lab/page/page.h"
#include "lab/page/page_parts.h"
#include "lab/page/sweep_lines.h"

#include <inttypes.h>

enum { POINTS_LISTED = 500, POINTS_WITH_SAMPLES = 60 };

/* ---- The head ---- */

/* "What is varied: probe_period = 1s, 2s; loss = 0, 5%." */
static void describe_axes(char *text, size_t size, const struct sweep *sweep) {
    size_t used = (size_t)snprintf(text, size, "What is varied:");
    for (uint32_t i = 0; i < sweep->axis_count; i++) {
        const struct axis *axis = &sweep->axes[i];
        for (uint32_t value = 0; value < axis->count && used < size; value++) {
            used += (size_t)snprintf(text + used, size - used, "%s%s%s%s",
                                     value > 0 ? ", "
                                     : i > 0   ? "; "
                                               : " ",
                                     value == 0 ? axis->name : "", value == 0 ? " = " : "", axis->values[value]);
        }
    }
    if (used + 1 < size) {
        snprintf(text + used, size - used, ". The lines above describe the first point.");
    }
}

static uint64_t count_runs(const struct sweep_result *result) {
    uint64_t runs = 0;
    for (uint32_t i = 0; i < result->count; i++) {
        runs += result->points[i].summary.runs;
    }
    return runs;
}

static void write_head(FILE *out, const struct sweep_result *result, const char *flags) {
    char line[DESCRIPTION_SIZE], note[2 * DESCRIPTION_SIZE];
    snprintf(line, sizeof line, "selkie sim \xc2\xb7 %" PRIu32 " %s \xc2\xb7 %" PRIu64 " runs", result->count,
             result->count == 1 ? "point" : "points", count_runs(result));
    describe_axes(note, sizeof note, result->sweep);
    write_page_head(out, line, &result->points[0].scenario, result->sweep->axis_count > 0 ? note : NULL, flags);
}

/* ---- The points ---- */

static void write_point(FILE *out, const struct sweep *sweep, struct point *point) {
    struct sample *samples = point->summary.samples;
    char text[POINT_NAME_SIZE];
    html_row_open(out, sweep->axis_count > 0 ? sweep->axes[0].values[point->values[0]] : "all seeds");
    for (uint32_t i = 1; i < sweep->axis_count; i++) {
        html_cell(out, sweep->axes[i].values[point->values[i]]);
    }
    snprintf(text, sizeof text, "%" PRIu32 " of %" PRIu32, point->summary.runs_agreed, point->summary.runs);
    html_cell(out, text);
    html_cell_number(out, sample_at(&samples[SAMPLE_first_down], 0.5) / 1e6, CHART_SECONDS);
    html_cell_number(out, sample_at(&samples[SAMPLE_all_down], 0.5) / 1e6, CHART_SECONDS);
    html_cell_number(out, sample_at(&samples[SAMPLE_all_down], 0.99) / 1e6, CHART_SECONDS);
    html_cell_number(out, sample_mean(&samples[SAMPLE_false_downs]), CHART_NUMBER);
    html_cell_number(out, sample_mean(&samples[SAMPLE_healthy_false_downs]), CHART_NUMBER);
    html_cell_number(out, sample_mean(&samples[SAMPLE_sent_packets]), CHART_RATE);
    html_cell_number(out, sample_mean(&samples[SAMPLE_sent_bytes]), CHART_BYTES);
    html_row_close(out);
}

static void open_point_table(FILE *out, const struct sweep *sweep) {
    static const char *const measured[] = {"agreed",       "first down, median", "all, median", "all, 99\xc2\xa0%",
                                           "false alarms", "by healthy members", "packets",     "bytes"};
    enum { MEASURED_COUNT = sizeof measured / sizeof measured[0] };
    const char *columns[AXES_MAX + 1 + MEASURED_COUNT] = {""};
    uint32_t axes = sweep->axis_count > 0 ? sweep->axis_count : 1;
    for (uint32_t i = 0; i < sweep->axis_count; i++) {
        columns[i] = sweep->axes[i].name;
    }
    for (uint32_t i = 0; i < MEASURED_COUNT; i++) {
        columns[axes + i] = measured[i];
    }
    html_table_open(out, NULL, columns, axes + MEASURED_COUNT);
}

/* To be slow and never declared down is good; to have crashed and never be is not. */
static void write_note_on_kinds(FILE *out, const struct scenario *scenario) {
    char kinds[DESCRIPTION_SIZE], text[DESCRIPTION_SIZE + 64];
    unsigned count;
    describe_noticeable_kinds(kinds, scenario, &count);
    if (count > 1) {
        snprintf(text, sizeof text, "Times are those of all events together: %s.", kinds);
        html_element(out, "p", "note", text);
    }
}

static void write_points(FILE *out, const struct sweep_result *result) {
    fputs("<section id=\"points\">\n", out);
    html_element(out, "h2", NULL, "The points");
    html_element(
        out, "p", "note",
        "Times count from the event until a first member, or all, declared the subject down. False alarms are means "
        "of a run. Packets and bytes are what a member sends a second, on average.");
    write_note_on_kinds(out, &result->points[0].scenario);
    open_point_table(out, result->sweep);
    for (uint32_t i = 0; i < result->count && i < POINTS_LISTED; i++) {
        write_point(out, result->sweep, &result->points[i]);
    }
    html_table_close(out);
    if (result->count > POINTS_LISTED) {
        html_element(out, "p", "note", "These are the first 500 points; --json has all of them.");
    }
    fputs("</section>\n", out);
}

/* ---- All samples ---- */

static enum chart_format format_of(enum summary_sample which) {
    switch (summary_samples[which].unit) {
    case UNIT_TIME:
        return CHART_SECONDS;
    case UNIT_RATE:
        return which == SAMPLE_sent_bytes || which == SAMPLE_received_bytes ? CHART_BYTES : CHART_RATE;
    default:
        return CHART_NUMBER;
    }
}

static void write_point_samples(FILE *out, const struct sweep_result *result, struct point *point) {
    char name[POINT_NAME_SIZE];
    html_details_open(out, point_name(result, point, name));
    html_table_open(out, NULL, html_sample_columns, HTML_SAMPLE_COLUMNS);
    for (unsigned which = 0; which < SUMMARY_SAMPLE_COUNT; which++) {
        const struct summary_sample_info *info = &summary_samples[which];
        struct sample *sample = &point->summary.samples[which];
        if (sample->count > 0) {
            html_sample_row(out, info->text, sample, info->unit == UNIT_TIME ? 1e-6 : 1,
                            format_of((enum summary_sample)which));
        }
    }
    html_table_close(out);
    html_details_close(out);
}

static void write_samples(FILE *out, const struct sweep_result *result) {
    fputs("<section id=\"numbers\">\n", out);
    html_element(out, "h2", NULL, "All that was measured");
    for (uint32_t i = 0; i < result->count && i < POINTS_WITH_SAMPLES; i++) {
        write_point_samples(out, result, &result->points[i]);
    }
    if (result->count > POINTS_WITH_SAMPLES) {
        html_element(out, "p", "note", "These are the first 60 points; --json has all of them.");
    }
    fputs("</section>\n", out);
}

/* ---- The page ---- */

static void write_contents(FILE *out) {
    write_contents_open(out);
    write_contents_link(out, "points", "The points");
    write_contents_charts(out, &sweep_charts);
    write_contents_link(out, "numbers", "All that was measured");
    write_contents_close(out);
}

void write_sweep_page(FILE *out, const struct shown *shown) {
    const struct sweep_result *result = shown->sweep;
    struct findings findings;
    char origin[DESCRIPTION_SIZE];
    write_head(out, result, shown->flags);
    findings_of_sweep(&findings, result);
    write_findings(out, &findings);
    write_contents(out);
    write_points(out, result);
    for (size_t i = 0; i < sweep_charts.count; i++) {
        page_chart_write_section(out, &sweep_charts.list[i], shown);
    }
    write_samples(out, result);
    write_config(out, &result->points[0].scenario);
    snprintf(
        origin, sizeof origin,
        "Made by selkie %s from %" PRIu64
        " runs of real engines under virtual time. The same command makes the same page. The configuration above is "
        "that of the first point.",
        selkie_version(), count_runs(result));
    write_page_foot(out, origin);
}
