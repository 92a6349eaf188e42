/* Many runs, and the summaries that they pass on. */
#include "lab/run/run_sweep.h"

#include "cli/memory.h"
#include "lab/result/summary_pipe.h"
#include "lab/run/run.h"
#include "lab/scenario/sweep.h"

#include "lab/flags.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/test.h"

static void expect_same(struct summary *a, struct summary *b) {
    assert_int_equal(a->runs, b->runs);
    assert_int_equal(a->runs_agreed, b->runs_agreed);
    assert_int_equal(a->subjects, b->subjects);
    assert_int_equal(a->observers, b->observers);
    assert_int_equal(a->informed, b->informed);
    assert_int_equal(a->traffic.packets, b->traffic.packets);
    assert_memory_equal(a->traffic.packets_of, b->traffic.packets_of, sizeof a->traffic.packets_of);
    assert_memory_equal(a->curves, b->curves, sizeof a->curves);
    assert_memory_equal(&a->traffic.counters, &b->traffic.counters, sizeof a->traffic.counters);
    for (unsigned sample = 0; sample < SUMMARY_SAMPLE_COUNT; sample++) {
        assert_int_equal(a->samples[sample].count, b->samples[sample].count);
        assert_memory_equal(a->samples[sample].values, b->samples[sample].values,
                            a->samples[sample].count * sizeof(double));
    }
    assert_int_equal(a->series.count, b->series.count);
    assert_memory_equal(a->series.buckets, b->series.buckets, a->series.count * sizeof *a->series.buckets);
}

TEST(a_point_has_the_sum_of_its_runs) {
    struct sim_options *options = options_from("--members 10 --crash 2@2s --duration 15s --seeds 3..6");
    struct summary *wanted = memory_zeroed(1, sizeof *wanted);
    struct sweep_result sweep_result;
    struct error error = {0};
    for (unsigned seed = 3; seed <= 6; seed++) {
        char flags[100];
        snprintf(flags, sizeof flags, "--members 10 --crash 2@2s --duration 15s --seed %u", seed);
        struct result *result = result_of(flags);
        summary_add_result(wanted, result);
        free_result(result);
    }
    assert_true(run_sweep(&options->sweep, &options->scenario, 3, &sweep_result, NULL, NULL, &error));
    assert_int_equal(sweep_result.count, 1);
    expect_same(&sweep_result.points[0].summary, wanted);
    assert_int_equal(wanted->subjects, 8);
    assert_int_equal(wanted->samples[SAMPLE_first_down].count, 8);
    assert_int_equal(wanted->samples[SAMPLE_sent_bytes].count, 40);
    assert_int_equal(wanted->samples[SAMPLE_sizes].count, 4);
    sweep_result_free(&sweep_result);
    summary_free(wanted);
    free(wanted);
    sim_options_free(options);
    free(options);
}

/* ---- Summaries ---- */

TEST(a_summary_passes_through_a_pipe_as_a_whole_or_not_at_all) {
    struct result *result = result_of("--members 6 --crash 1@2s --duration 10s");
    struct summary *sent = memory_zeroed(1, sizeof *sent), *got = memory_zeroed(1, sizeof *got);
    static unsigned char bytes[65536];
    int ends[2];
    summary_add_result(sent, result);
    assert_int_equal(pipe(ends), 0);
    assert_true(summary_pipe_write(ends[1], sent));
    close(ends[1]);
    ssize_t size = read(ends[0], bytes, sizeof bytes);
    close(ends[0]);
    assert_in_range(size, sizeof *sent, sizeof bytes - 1);
    assert_true(summary_pipe_read(got, bytes, (size_t)size));
    expect_same(sent, got);
    summary_free(got);
    for (size_t less = 0; less < (size_t)size; less += 97) {
        assert_false(summary_pipe_read(got, bytes, less));
    }
    assert_false(summary_pipe_read(got, bytes, (size_t)size + 1));
    summary_free(sent);
    free(sent);
    free(got);
    free_result(result);
}

/* The share at the end of a bin is that of the observers that had noticed by then. */
TEST(a_curve_has_the_share_that_had_noticed) {
    struct result *result = result_of("--members 20 --crash 1@2s --duration 30s");
    struct summary *summary = memory_zeroed(1, sizeof *summary);
    const struct subject *subject = &result->subjects[0];
    summary_add_result(summary, result);
    const struct curve *curve = &summary->curves[CURVE_DOWN];
    assert_int_equal(curve->pairs, 19);
    for (unsigned bin = 0; bin < CURVE_BINS; bin++) {
        uint32_t noticed = 0;
        while (noticed < subject->down.count && (double)subject->down.times_us[noticed] < curve_end_us(bin)) {
            noticed++;
        }
        assert_true(fabs(curve_share(curve, bin) - noticed / 19.0) < 1e-9);
    }
    uint32_t late = 0; /* observers that noticed more than a bin later than the first one */
    for (uint32_t i = 0; i < subject->down.count; i++) {
        late += (double)(subject->down.times_us[i] - subject->down.first_us) >= curve_end_us(0);
    }
    assert_true(summary->curves[CURVE_DOWN_SPREAD].count[0] == 19 - late);
    assert_true(fabs(curve_share(&summary->curves[CURVE_DOWN_SPREAD], CURVE_BINS - 1) - 1) < 1e-9);
    assert_true(fabs(curve_end_us(0) / CURVE_FROM_US - exp2(1.0 / 16)) < 1e-9);
    summary_free(summary);
    free(summary);
    free_result(result);
}
