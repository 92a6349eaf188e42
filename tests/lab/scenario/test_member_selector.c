/* Which members an event is about, as text. */
#include "lab/scenario/member_selector.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static struct error error;

static void expect(const char *text, struct member_selector expected, uint32_t count) {
    struct member_groups groups = {.count = 0};
    struct member_selector selector;
    char written[SELECTOR_TEXT_SIZE];
    assert_true(member_groups_define(&groups, "sick=4", false, &error));
    assert_true(member_selector_parse(&selector, &groups, text, &error));
    assert_memory_equal(&selector, &expected, sizeof selector);
    assert_int_equal(member_selector_count(&selector, &groups, 100), count);
    assert_true(member_selector_parse(&selector, &groups, member_selector_format(written, &selector, &groups), &error));
    assert_memory_equal(&selector, &expected, sizeof selector);
    assert_true(member_selector_check(&selector, &groups, 100, &error));
}

TEST(members_are_named_in_several_ways) {
    expect("10", (struct member_selector){.kind = SELECT_COUNT, .count = 10}, 10);
    expect("5%", (struct member_selector){.kind = SELECT_SHARE, .share_ppm = 50000}, 5);
    expect("0.1%", (struct member_selector){.kind = SELECT_SHARE, .share_ppm = 1000}, 1);
    expect("m7", (struct member_selector){.kind = SELECT_RANGE, .first = 7, .last = 7}, 1);
    expect("m3-9", (struct member_selector){.kind = SELECT_RANGE, .first = 3, .last = 9}, 7);
    expect("m3-m9", (struct member_selector){.kind = SELECT_RANGE, .first = 3, .last = 9}, 7);
    expect("all", (struct member_selector){.kind = SELECT_ALL}, 100);
    expect("sick", (struct member_selector){.kind = SELECT_GROUP, .group = 0}, 4);
}

TEST(text_that_names_no_members_is_refused) {
    static const char *const bad[] = {"",     "0",     "-1",  "1.5", "m",     "m3-",    "m9-3", "0%", "101%",
                                      "well", "m3-9x", "mm3", "m-3", "65536", "m65536", "#7",   "10 "};
    struct member_groups groups = {.count = 0};
    struct member_selector selector;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        char quoted[64];
        assert_false(member_selector_parse(&selector, &groups, bad[i], &error));
        snprintf(quoted, sizeof quoted, "\"%s\"", bad[i]);
        assert_non_null(strstr(error.text, *bad[i] == 'm' && bad[i][1] != 'm' ? bad[i] : quoted));
    }
}

static void expect_refused(const char *text, const char *message) {
    struct member_groups groups = {.count = 0};
    struct member_selector selector;
    assert_true(member_groups_define(&groups, "g=m20", false, &error));
    assert_true(member_selector_parse(&selector, &groups, text, &error));
    assert_false(member_selector_check(&selector, &groups, 10, &error));
    assert_string_equal(error.text, message);
}

TEST(a_cluster_must_have_these_members) {
    struct member_groups groups = {.count = 0};
    struct member_selector selector;
    assert_true(member_selector_parse(&selector, &groups, "9", &error));
    assert_true(member_selector_check(&selector, &groups, 10, &error));
    assert_true(member_selector_parse(&selector, &groups, "m0-9", &error));
    assert_true(member_selector_check(&selector, &groups, 10, &error));
    expect_refused("10",
                   "10: at most 9 of 10 members can be drawn, because m0 never is; write \"all\", or name members "
                   "as in m0-2");
    expect_refused("m5-10", "m5-10: the last of 10 members is m9");
    expect_refused("g", "m20: the last of 10 members is m9");
}

/* ---- Groups ---- */

TEST(the_name_of_a_group_has_no_other_meaning) {
    static const char *const bad[] = {
        "sick", "=4", "all=4", "m7=4", "4=4", "a b=4", "sick=", "sick=well", "a-name-that-is-too-long-for-a-group=4"};
    struct member_groups groups = {.count = 0};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_false(member_groups_define(&groups, bad[i], false, &error));
    }
    assert_int_equal(groups.count, 0);
}

TEST(a_group_can_be_replaced_and_changed_but_not_nested) {
    struct member_groups groups = {.count = 0};
    assert_true(member_groups_define(&groups, "sick=4", false, &error));
    assert_true(member_groups_define(&groups, "sick=5", false, &error));
    assert_int_equal(groups.count, 1);
    assert_int_equal(groups.list[0].members.count, 5);
    assert_true(member_groups_change(&groups, "SICK", "m1", &error));
    assert_int_equal(groups.list[0].members.kind, SELECT_RANGE);
    assert_false(member_groups_define(&groups, "more=sick", false, &error));
    assert_false(member_groups_change(&groups, "well", "m1", &error));
    assert_string_equal(error.text, "there is no group \"well\"");
}

TEST(the_number_of_groups_is_limited) {
    struct member_groups groups = {.count = 0};
    char text[32];
    for (unsigned i = 0; i < GROUPS_MAX; i++) {
        snprintf(text, sizeof text, "g%u=1", i);
        assert_true(member_groups_define(&groups, text, false, &error));
    }
    assert_false(member_groups_define(&groups, "another=1", false, &error));
    assert_string_equal(error.text, "there can be at most 16 groups");
}
