/* Finds out whether the values of an axis are numbers, and where each point belongs. */
#include "lab/page/sweep_lines.h"

#include "cli/memory.h"

#include <math.h>
#include <stdlib.h>

#define LOG_RATIO 20.0 /* between the highest and the lowest value, for a logarithmic axis */

/* ---- Values as numbers ---- */

/* All values of an axis are of one kind: counts, durations or percentages. */
typedef bool parse_value(const char *text, double *value);

static bool parse_as_count(const char *text, double *value) {
    uint64_t count = 0;
    bool good = parse_count(text, 0, UINT64_MAX, &count, &(struct error){0});
    *value = (double)count;
    return good;
}

static bool parse_as_duration(const char *text, double *value) {
    uint64_t us = 0;
    bool good = parse_duration(text, &us, &(struct error){0});
    *value = (double)us;
    return good;
}

static bool parse_as_percentage(const char *text, double *value) {
    uint32_t ppm = 0;
    bool good = parse_percentage(text, &ppm, &(struct error){0});
    *value = ppm;
    return good;
}

/* False: not all are of this kind, or they do not increase. */
static bool parse_all(const struct axis *axis, parse_value *parse, double *places) {
    for (uint32_t i = 0; i < axis->count; i++) {
        if (!parse(axis->values[i], &places[i]) || (i > 0 && places[i] <= places[i - 1])) {
            return false;
        }
    }
    return axis->count > 1;
}

static void find_places(struct sweep_lines *lines) {
    static parse_value *const kinds[] = {parse_as_count, parse_as_duration, parse_as_percentage};
    const struct axis *axis = &lines->result->sweep->axes[lines->axis];
    double *places = memory_zeroed(axis->count, sizeof *places);
    for (size_t kind = 0; kind < sizeof kinds / sizeof kinds[0]; kind++) {
        if (parse_all(axis, kinds[kind], places)) {
            lines->places = places;
            lines->is_log = places[0] > 0 && places[axis->count - 1] / places[0] >= LOG_RATIO;
            return;
        }
    }
    free(places);
}

/* ---- Lines ---- */

void sweep_lines_make(struct sweep_lines *lines, const struct sweep_result *result) {
    const struct sweep *sweep = result->sweep;
    *lines = (struct sweep_lines){.result = result, .width = 1};
    for (uint32_t i = 0; i < sweep->axis_count; i++) {
        if (sweep->axes[i].count > lines->width) {
            lines->axis = i;
            lines->width = sweep->axes[i].count;
        }
    }
    lines->count = result->count / lines->width;
    if (sweep->axis_count > 0) {
        find_places(lines);
    }
}

void sweep_lines_free(struct sweep_lines *lines) {
    free(lines->places);
}

/* The distance of points that differ by one value of the axis. */
static uint32_t stride_of(const struct sweep_lines *lines) {
    const struct sweep *sweep = lines->result->sweep;
    uint32_t stride = 1;
    for (uint32_t i = sweep->axis_count; i-- > lines->axis + 1;) {
        stride *= sweep->axes[i].count;
    }
    return stride;
}

struct point *sweep_lines_point(const struct sweep_lines *lines, uint32_t line, uint32_t x) {
    uint32_t stride = stride_of(lines);
    return &lines->result->points[line / stride * stride * lines->width + x * stride + line % stride];
}

/* ---- The axis ---- */

double sweep_lines_place(const struct sweep_lines *lines, uint32_t x) {
    return lines->places != NULL ? lines->places[x] : x;
}

struct chart_axis sweep_lines_axis(const struct sweep_lines *lines) {
    static const char *const all_seeds[] = {"all seeds"};
    if (lines->result->sweep->axis_count == 0) {
        return (struct chart_axis){.names = all_seeds, .name_count = 1};
    }
    const struct axis *axis = &lines->result->sweep->axes[lines->axis];
    struct chart_axis chart_axis = {.label = axis->name, .log = lines->is_log, .places = lines->places};
    chart_axis.names = (const char *const *)axis->values;
    chart_axis.name_count = axis->count;
    if (lines->places != NULL) { /* leave a margin of 6 % at both ends */
        double low = lines->places[0], high = lines->places[axis->count - 1];
        chart_axis.low = lines->is_log ? low / pow(high / low, 0.06) : low - (high - low) * 0.06;
        chart_axis.high = lines->is_log ? high * pow(high / low, 0.06) : high + (high - low) * 0.06;
    }
    return chart_axis;
}

/* ---- Names ---- */

/* The values of a point, without those of one axis. */
static const char *format_values(const struct sweep_result *result, const struct point *point, uint32_t without,
                                 char text[POINT_NAME_SIZE]) {
    size_t size = 0;
    text[0] = '\0';
    for (uint32_t i = 0; i < result->sweep->axis_count; i++) {
        const struct axis *axis = &result->sweep->axes[i];
        if (i != without && size < POINT_NAME_SIZE) {
            size += (size_t)snprintf(text + size, POINT_NAME_SIZE - size, "%s%s %s", size > 0 ? ", " : "", axis->name,
                                     axis->values[point->values[i]]);
        }
    }
    return text;
}

const char *sweep_lines_name(const struct sweep_lines *lines, uint32_t line, char text[POINT_NAME_SIZE]) {
    return format_values(lines->result, sweep_lines_point(lines, line, 0), lines->axis, text);
}

const char *point_name(const struct sweep_result *result, const struct point *point, char text[POINT_NAME_SIZE]) {
    if (result->sweep->axis_count == 0) {
        snprintf(text, POINT_NAME_SIZE, "all seeds");
        return text;
    }
    return format_values(result, point, AXES_MAX, text);
}
