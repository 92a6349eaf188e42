/* Which axis of a sweep is x, and which points are on one line. */
#include "lab/flags.h"

#include "cli/memory.h"
#include "lab/page/sweep_lines.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

/* A result without any runs, whose points have their values. */
struct varied {
    struct sim_options *options;
    struct sweep_result result;
    struct sweep_lines lines;
};

static struct varied begin(const char *flags) {
    struct varied it = {.options = memory_zeroed(1, sizeof *it.options)};
    struct error error = {0};
    if (!read_flags(it.options, flags, &error)) {
        fail_msg("%s: %s", flags, error.text);
    }
    it.result.sweep = &it.options->sweep;
    it.result.count = sweep_point_count(&it.options->sweep);
    it.result.points = memory_zeroed(it.result.count, sizeof *it.result.points);
    for (uint32_t i = 0; i < it.result.count; i++) {
        sweep_point_values(&it.options->sweep, i, it.result.points[i].values);
    }
    return it;
}

static void end(struct varied *it) {
    sweep_lines_free(&it->lines);
    free(it->result.points);
    sim_options_free(it->options);
    free(it->options);
}

static void assert_line(const struct varied *it, uint32_t line, const char *name) {
    char text[POINT_NAME_SIZE];
    assert_string_equal(sweep_lines_name(&it->lines, line, text), name);
}

TEST(the_axis_with_the_most_values_is_x_and_the_others_make_the_lines) {
    struct varied it = begin("--sweep loss=0,5% --sweep probe_period=4s,5s,6s --sweep preset=lan,wan");
    sweep_lines_make(&it.lines, &it.result);
    assert_int_equal(it.lines.axis, 1);
    assert_int_equal(it.lines.width, 3);
    assert_int_equal(it.lines.count, 4);
    assert_line(&it, 0, "loss 0, preset lan");
    assert_line(&it, 1, "loss 0, preset wan");
    assert_line(&it, 2, "loss 5%, preset lan");
    assert_line(&it, 3, "loss 5%, preset wan");
    end(&it);
}

TEST(each_point_is_on_one_line_once) {
    struct varied it = begin("--sweep loss=0,5% --sweep probe_period=4s,5s,6s --sweep preset=lan,wan");
    sweep_lines_make(&it.lines, &it.result);
    bool seen[12] = {false};
    for (uint32_t line = 0; line < 4; line++) {
        for (uint32_t x = 0; x < 3; x++) {
            struct point *point = sweep_lines_point(&it.lines, line, x);
            assert_int_equal(point->values[1], x);
            assert_false(seen[point - it.result.points]);
            seen[point - it.result.points] = true;
        }
    }
    end(&it);
}

TEST(values_that_are_numbers_lie_where_they_belong) {
    struct varied it = begin("--sweep probe_period=1s,2s,1m");
    sweep_lines_make(&it.lines, &it.result);
    assert_true(sweep_lines_place(&it.lines, 1) == 2e6 && sweep_lines_place(&it.lines, 2) == 60e6);
    assert_true(it.lines.is_log); /* sixty times the least */
    struct chart_axis axis = sweep_lines_axis(&it.lines);
    assert_true(axis.log && axis.low > 0 && axis.low < 1e6 && axis.high > 60e6);
    assert_string_equal(axis.label, "probe_period");
    assert_string_equal(axis.names[2], "1m");
    end(&it);
}

TEST(values_that_are_no_numbers_or_do_not_rise_lie_side_by_side) {
    struct varied it = begin("--sweep preset=lan,wan,simple");
    sweep_lines_make(&it.lines, &it.result);
    assert_null(it.lines.places);
    assert_true(sweep_lines_place(&it.lines, 2) == 2);
    end(&it);
    it = begin("--sweep members=20,10");
    sweep_lines_make(&it.lines, &it.result);
    assert_null(it.lines.places);
    end(&it);
}

TEST(seeds_alone_make_one_point) {
    char text[POINT_NAME_SIZE];
    struct varied it = begin("--seeds 1..3");
    sweep_lines_make(&it.lines, &it.result);
    assert_int_equal(it.lines.count, 1);
    assert_int_equal(it.lines.width, 1);
    assert_string_equal(sweep_lines_axis(&it.lines).names[0], "all seeds");
    assert_string_equal(point_name(&it.result, it.result.points, text), "all seeds");
    assert_line(&it, 0, "");
    end(&it);
}
