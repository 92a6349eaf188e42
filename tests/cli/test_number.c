/* Numbers as people write them. */
#include "cli/number.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static void expect(const char *text, bool is_whole, const char *plain, const char *rest) {
    struct number number;
    number_read(&number, text, is_whole);
    if (number.length == 0 || number.is_ambiguous) {
        fail_msg("\"%s\" is no number, or ambiguous", text);
    }
    assert_string_equal(number.plain, plain);
    assert_string_equal(text + number.length, rest);
}

TEST(separators_of_thousands_are_known) {
    expect("1,000", true, "1000", "");
    expect("1 000 000", true, "1000000", "");
    expect("10_000", true, "10000", "");
    expect("10'000", true, "10000", "");
    expect("1.234.567", true, "1234567", "");
    expect("1.234,5s", false, "1234.5", "s");
    expect("1,234.5s", false, "1234.5", "s");
    expect("1 30s", false, "1", " 30s"); /* these are two */
}

TEST(a_fraction_has_a_point_or_a_comma) {
    expect("0.5%", false, "0.5", "%");
    expect("0,5%", false, "0.5", "%");
    expect("0,500s", false, "0.500", "s");
    expect("1.500s", false, "1.500", "s");
    expect("10.0", true, "10.0", "");
    expect("1..3", false, "1", "..3");
}

TEST(an_exponent_moves_the_point) {
    expect("1e3", true, "1000", "");
    expect("2.5E+2", true, "250", "");
    expect("1e-3s", false, "0.001", "s");
    expect("15e-1", false, "1.5", "");
}

static void expect_ambiguous(const char *text, bool is_whole, const char *plain, const char *other) {
    struct number number;
    number_read(&number, text, is_whole);
    assert_true(number.is_ambiguous);
    assert_string_equal(number.plain, plain);
    assert_string_equal(number.with_fraction, other);
}

TEST(a_number_that_may_be_a_thousand_or_a_fraction_is_ambiguous) {
    expect_ambiguous("10.000", true, "10000", "10.000");
    expect_ambiguous("1,500s", false, "1500", "1.500");
}

TEST(text_that_is_not_a_number_has_no_length) {
    static const char *const bad[] = {"",
                                      "x",
                                      ".5",
                                      "-1",
                                      "1.2.3",
                                      "1,00,000",
                                      "1,000 000",
                                      "1e99",
                                      "0.0.0",
                                      "1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1.1",
                                      "1111111111111111111111111111111111111111111111111111111111111111111111"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct number number;
        number_read(&number, bad[i], false);
        assert_int_equal(number.length, 0);
    }
}
