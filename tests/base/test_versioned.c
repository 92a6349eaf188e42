/* Tests of structs that start with their size, across versions of program and library. */
#include <string.h>

#include "common/test.h"

#include "base/versioned.h"

struct now {
    size_t struct_size;
    uint32_t first, second;
};

struct later {
    struct now now;
    uint32_t third, fourth;
};

enum { OLDEST = offsetof(struct now, second) };

TEST(fields_that_an_old_program_does_not_have_become_zero) {
    struct now from = {OLDEST, 1, 2}, to;
    memset(&to, 0xa5, sizeof to);
    assert_true(versioned_take(&to, sizeof to, &from, OLDEST));
    assert_int_equal(to.struct_size, sizeof to);
    assert_int_equal(to.first, 1);
    assert_int_equal(to.second, 0);
}

TEST(a_struct_below_its_first_version_is_refused) {
    struct now from = {OLDEST - 1, 1, 2}, to;
    assert_false(versioned_take(&to, sizeof to, &from, OLDEST));
    from.struct_size = 0;
    assert_false(versioned_take(&to, sizeof to, &from, OLDEST));
}

TEST(fields_of_a_later_version_must_be_zero) {
    struct later from = {{sizeof from, 1, 2}, 0, 0};
    struct now to;
    assert_true(versioned_take(&to, sizeof to, &from, OLDEST));
    assert_int_equal(to.second, 2);
    assert_int_equal(to.struct_size, sizeof to);
    from.fourth = 1;
    assert_false(versioned_take(&to, sizeof to, &from, OLDEST));
}

TEST(an_old_program_gets_what_it_knows_and_no_byte_more) {
    struct now from = {sizeof from, 1, 2}, to;
    memset(&to, 0xa5, sizeof to);
    versioned_give(&to, OLDEST, &from, sizeof from);
    assert_int_equal(to.struct_size, OLDEST);
    assert_int_equal(to.first, 1);
    assert_int_equal(to.second, 0xa5a5a5a5);
}

TEST(a_later_program_gets_zeros_for_what_we_do_not_know) {
    struct now from = {sizeof from, 1, 2};
    struct later to;
    memset(&to, 0xa5, sizeof to);
    versioned_give(&to, sizeof to, &from, sizeof from);
    assert_int_equal(to.now.struct_size, sizeof to);
    assert_int_equal(to.now.second, 2);
    assert_int_equal(to.third | to.fourth, 0);
}
