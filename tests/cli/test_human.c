/* Values for people to read. */
#include "cli/human.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

static char text[HUMAN_TEXT_SIZE];

TEST(times_have_three_digits_that_matter) {
    assert_string_equal(human_duration(text, 340200), "340 ms");
    assert_string_equal(human_duration(text, 5), "0.01 ms");
    assert_string_equal(human_duration(text, 1234), "1.23 ms");
    assert_string_equal(human_duration(text, 999400), "999 ms");
    assert_string_equal(human_duration(text, 999600), "1.00 s");
    assert_string_equal(human_duration(text, 12437000), "12.4 s");
    assert_string_equal(human_duration(text, 600e6), "600 s");
    assert_string_equal(human_duration(text, 3600e6), "60.0 min");
    assert_string_equal(human_duration(text, 100 * 3600e6), "100 h");
    assert_string_equal(human_duration(text, 0), "0 ms");
    assert_string_equal(human_duration(text, (double)INFINITY), "never");
    assert_string_equal(human_duration(text, (double)NAN), "-");
}

TEST(numbers_are_in_groups_of_three) {
    assert_string_equal(human_count(text, 0), "0");
    assert_string_equal(human_count(text, 999), "999");
    assert_string_equal(human_count(text, 1000), "1,000");
    assert_string_equal(human_count(text, 18446744073709551615u), "18,446,744,073,709,551,615");
    assert_string_equal(human_number(text, 1234567.8), "1,234,568");
    assert_string_equal(human_number(text, 12.34), "12.3");
    assert_string_equal(human_number(text, 0.5), "0.50");
    assert_string_equal(human_number(text, 7), "7");
    assert_string_equal(human_number(text, (double)NAN), "-");
}

TEST(bytes_have_a_unit) {
    assert_string_equal(human_bytes(text, 46), "46.0 B");
    assert_string_equal(human_bytes(text, 1560), "1.56 kB");
    assert_string_equal(human_bytes(text, 310e6), "310 MB");
    assert_string_equal(human_bytes(text, 4.2e9), "4.20 GB");
    assert_string_equal(human_bytes(text, 0), "0 B");
}
