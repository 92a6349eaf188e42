/* Values as text. */
#include "cli/value.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static struct error error;

static void expect_us(const char *text, uint64_t us) {
    uint64_t read = 1;
    assert_true(parse_duration(text, &read, &error));
    assert_int_equal(read, us);
}

TEST(durations_have_a_unit_and_may_have_a_fraction) {
    expect_us("500ms", 500000);
    expect_us("20s", 20000000);
    expect_us("1.5m", 90000000);
    expect_us("1min", 60000000);
    expect_us("2h", UINT64_C(7200000000));
    expect_us("1d", UINT64_C(86400000000));
    expect_us("7us", 7);
    expect_us("0.000001s", 1);
    expect_us("0", 0);
    expect_us("366d", DURATION_MAX_US);
    expect_us("20 s", 20000000);
    expect_us("20S", 20000000);
    expect_us("1m30s", 90000000);
    expect_us("1 h 30 min", UINT64_C(5400000000));
    expect_us("2 hours", UINT64_C(7200000000));
    expect_us("5 sec", 5000000);
    expect_us("1,5s", 1500000);
    expect_us("1e3s", 1000000000);
}

TEST(text_that_is_not_a_duration_is_refused) {
    static const char *const bad[] = {"",      "s",          "20",     "-1s",  "1.s",
                                      ".5s",   "0.0000001s", "1s 1m",  "1m30", "1ms..3ms",
                                      "1 30s", "1x",         "366.1d", "1ss",  "99999999999999999999s",
                                      "0x1s",  "1.5us"};
    uint64_t us = 7;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_false(parse_duration(bad[i], &us, &error));
        char quoted[64];
        snprintf(quoted, sizeof quoted, "\"%s\" is not a duration", bad[i]);
        assert_non_null(strstr(error.text, quoted));
    }
}

TEST(counts_are_whole_and_within_their_bounds) {
    uint64_t count;
    assert_true(parse_count("65535", 1, 65535, &count, &error));
    assert_int_equal(count, 65535);
    assert_true(parse_count("18446744073709551615", 0, UINT64_MAX, &count, &error));
    assert_true(count == UINT64_MAX);
    assert_false(parse_count("18446744073709551616", 0, UINT64_MAX, &count, &error));
    assert_false(parse_count("0", 1, 65535, &count, &error));
    assert_false(parse_count("65536", 1, 65535, &count, &error));
    assert_string_equal(error.text, "\"65536\" is not a whole number from 1 to 65535");
    assert_false(parse_count("1.5", 1, 65535, &count, &error));
    assert_false(parse_count("", 0, 65535, &count, &error));
    assert_true(parse_count("10,000", 1, 65535, &count, &error) && count == 10000);
    assert_false(parse_count("10.000", 1, 65535, &count, &error));
    assert_string_equal(error.text, "\"10.000\" can mean 10000 or 10: write one of these");
    assert_false(parse_count("-1", 0, 65535, &count, &error));
}

TEST(percentages_are_parts_per_million) {
    uint32_t ppm;
    assert_true(parse_percentage("2%", &ppm, &error) && ppm == 20000);
    assert_true(parse_percentage("0.05%", &ppm, &error) && ppm == 500);
    assert_true(parse_percentage("200ppm", &ppm, &error) && ppm == 200);
    assert_true(parse_percentage("100%", &ppm, &error) && ppm == 1000000);
    assert_true(parse_percentage("0", &ppm, &error) && ppm == 0);
    assert_false(parse_percentage("100.0001%", &ppm, &error));
    assert_false(parse_percentage("2", &ppm, &error));
    assert_false(parse_percentage("0.00005%", &ppm, &error));
    assert_false(parse_percentage("-2%", &ppm, &error));
}

TEST(signed_percentages_go_both_ways) {
    int32_t ppm;
    assert_true(parse_signed_percentage("5%", &ppm, &error) && ppm == 50000);
    assert_true(parse_signed_percentage("-2.5%", &ppm, &error) && ppm == -25000);
    assert_true(parse_signed_percentage("-99.9999%", &ppm, &error) && ppm == -999999);
    assert_false(parse_signed_percentage("-100%", &ppm, &error));
    assert_false(parse_signed_percentage("101%", &ppm, &error));
    assert_false(parse_signed_percentage("--5%", &ppm, &error));
}

TEST(bytes_may_be_thousands) {
    uint64_t bytes;
    assert_true(parse_bytes("1400", 65536, &bytes, &error) && bytes == 1400);
    assert_true(parse_bytes("20kB", 65536, &bytes, &error) && bytes == 20000);
    assert_true(parse_bytes("1.5MB", 2000000, &bytes, &error) && bytes == 1500000);
    assert_false(parse_bytes("1MB", 65536, &bytes, &error));
    assert_true(parse_bytes("2 KiB", 65536, &bytes, &error) && bytes == 2048);
    assert_true(parse_bytes("1.5GiB", UINT32_MAX, &bytes, &error) && bytes == 1610612736);
    assert_true(parse_bytes("1.1KiB", 65536, &bytes, &error) && bytes == 1126);
    assert_false(parse_bytes("64.5KiB", 65536, &bytes, &error));
    assert_false(parse_bytes("1.5B", 65536, &bytes, &error));
    assert_false(parse_bytes("1kb", 65536, &bytes, &error)); /* or are these bits? */
}

/* Whatever it is: printed and read, it is the same. */
TEST(formatted_values_are_parsed_as_the_same) {
    uint64_t us = 1;
    for (unsigned i = 0; i < 2000; i++) {
        char text[VALUE_TEXT_SIZE];
        uint64_t read_us, bytes;
        int32_t drift;
        us = (us * UINT64_C(6364136223846793005) + 1442695040888963407u);
        uint64_t value = (us >> 20) % (DURATION_MAX_US + 1) / (i % 3 == 0 ? 1000000 : 1) * (i % 3 == 0 ? 1000000 : 1);
        assert_true(parse_duration(format_duration(text, value), &read_us, &error));
        assert_true(read_us == value);
        int32_t ppm = (int32_t)(value % 1999999) - 999999;
        assert_true(parse_signed_percentage(format_percentage(text, ppm), &drift, &error));
        assert_int_equal(drift, ppm);
        assert_true(parse_bytes(format_bytes(text, value % UINT32_MAX), UINT32_MAX, &bytes, &error));
        assert_true(bytes == value % UINT32_MAX);
    }
}
