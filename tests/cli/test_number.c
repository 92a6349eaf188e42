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

static void separators_of_thousands_are_known(void **state) {
    (void)state;
    expect("1,000", true, "1000", "");
    expect("1 000 000", true, "1000000", "");
    expect("10_000", true, "10000", "");
    expect("10'000", true, "10000", "");
    expect("1.234.567", true, "1234567", "");
    expect("1.234,5s", false, "1234.5", "s");
    expect("1,234.5s", false, "1234.5", "s");
    expect("1 30s", false, "1", " 30s"); /* these are two */
}

static void a_fraction_has_a_point_or_a_comma(void **state) {
    (void)state;
    expect("0.5%", false, "0.5", "%");
    expect("0,5%", false, "0.5", "%");
    expect("0,500s", false, "0.500", "s");
    expect("1.500s", false, "1.500", "s");
    expect("10.0", true, "10.0", "");
    expect("1..3", false, "1", "..3");
}

static void an_exponent_moves_the_point(void **state) {
    (void)state;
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

static void a_number_that_may_be_a_thousand_or_a_fraction_is_ambiguous(void **state) {
    (void)state;
    expect_ambiguous("10.000", true, "10000", "10.000");
    expect_ambiguous("1,500s", false, "1500", "1.500");
}

static void text_that_is_not_a_number_has_no_length(void **state) {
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
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct number number;
        number_read(&number, bad[i], false);
        assert_int_equal(number.length, 0);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(separators_of_thousands_are_known),
                                       cmocka_unit_test(a_fraction_has_a_point_or_a_comma),
                                       cmocka_unit_test(an_exponent_moves_the_point),
                                       cmocka_unit_test(a_number_that_may_be_a_thousand_or_a_fraction_is_ambiguous),
                                       cmocka_unit_test(text_that_is_not_a_number_has_no_length)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
