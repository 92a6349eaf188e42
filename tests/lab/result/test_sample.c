/* Numbers with a distribution. */
#include "lab/result/sample.h"

#include <math.h>
#include <string.h>

#include "common/test.h"

TEST(a_percentile_is_the_least_value_that_is_not_below_so_many) {
    struct sample sample = {.count = 0};
    for (int value = 100; value >= 1; value--) {
        sample_add(&sample, value);
    }
    assert_true(sample_at(&sample, 0) == 1);
    assert_true(sample_at(&sample, 0.5) == 50);
    assert_true(sample_at(&sample, 0.99) == 99);
    assert_true(sample_at(&sample, 0.991) == 100);
    assert_true(sample_at(&sample, 1) == 100);
    assert_true(sample_mean(&sample) == 50.5);
    sample_add(&sample, 1000);
    assert_true(sample_at(&sample, 1) == 1000);
    assert_true(sample_at(&sample, 0.5) == 51);
    sample_free(&sample);
}

TEST(a_single_value_is_every_percentile) {
    struct sample sample = {.count = 0};
    sample_add(&sample, 7);
    assert_true(sample_at(&sample, 0.001) == 7 && sample_at(&sample, 0.999) == 7);
    sample_free(&sample);
}

TEST(a_value_that_never_happened_is_above_all_others_and_not_in_the_mean) {
    struct sample sample = {.count = 0};
    sample_add(&sample, (double)INFINITY);
    sample_add(&sample, 3);
    sample_add(&sample, 5);
    assert_true(sample_at(&sample, 0.5) == 5);
    assert_true(isinf(sample_at(&sample, 1)));
    assert_int_equal(sample_never(&sample), 1);
    assert_true(sample_mean(&sample) == 4);
    sample_free(&sample);
}

TEST(an_empty_sample_has_no_mean_and_no_percentiles) {
    struct sample sample = {.count = 0}, other = {.count = 0};
    assert_true(isnan(sample_at(&sample, 0.5)));
    assert_true(isnan(sample_mean(&sample)));
    sample_add(&other, (double)INFINITY);
    sample_add_all(&sample, &other);
    assert_true(isnan(sample_mean(&sample)));
    sample_free(&sample);
    sample_free(&other);
}
