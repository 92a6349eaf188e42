/* The rule for the majority, without a node. */
#include "node/census/majority.h"

#include <ctype.h>
#include <stdlib.h>

#include "common/test.h"

enum { MACHINES_MAX = 16, PAUSE_S = 30 };

/* A site is a list of machines, from the lowest address to the highest. Each has a letter: P is permanent, D is
 * disposable, and B is a bystander. A number after it says how many seconds ago it failed; without one it is live. */
static size_t parse_site(const char *text, struct majority_machine machines[MACHINES_MAX]) {
    size_t count = 0;
    for (; *text != '\0'; text++) {
        if (!isupper((unsigned char)*text)) {
            continue;
        }
        assert_true(count < MACHINES_MAX);
        const enum majority_role counted_role = *text == 'P' ? MAJORITY_PERMANENT : MAJORITY_DISPOSABLE;
        machines[count] = (struct majority_machine){.role = *text == 'B' ? MAJORITY_BYSTANDER : counted_role,
                                                    .is_live = !isdigit((unsigned char)text[1]),
                                                    .silent_us = strtoull(text + 1, NULL, 10) * 1000000};
        machines[count].address.ip[15] = (uint8_t)count;
        count++;
    }
    return count;
}

static bool is_certain(const char *text) {
    struct majority_machine machines[MACHINES_MAX];
    struct majority_tally tally = {};
    const size_t count = parse_site(text, machines);
    for (size_t i = 0; i < count; i++) {
        majority_tally_add(&tally, &machines[i]);
    }
    return majority_tally_is_certain(&tally);
}

static bool is_held(const char *text) {
    struct majority_machine machines[MACHINES_MAX];
    const bool result = majority_is_held(machines, parse_site(text, machines), PAUSE_S * UINT64_C(1000000));
    assert_true(result || !is_certain(text));
    return result;
}

/* Rules: P45.5 */
TEST(more_machines_must_be_live_than_missing) {
    assert_true(is_held("P"));
    assert_true(is_held("P0 P0 P P P"));
    assert_false(is_held("P P P0 P0 P0"));
}

/* Rules: P45.5 */
TEST(both_machines_of_a_pair_have_the_majority) {
    assert_true(is_held("P P0"));
    assert_true(is_held("P0 P"));
}

/* Rules: P45.5 */
TEST(the_lowest_address_that_counts_breaks_a_tie) {
    assert_true(is_held("P P0 P0 P"));
    assert_false(is_held("P0 P P P0"));
    assert_true(is_held("B0 D0 P P0 P0 P"));
    assert_false(is_held("D P0 P P P0"));
    assert_true(is_held("P100 P P0 P0 P")); /* the first is written off */
}

/* Rules: P45.6 */
TEST(a_series_is_written_off_after_a_pause) {
    assert_true(is_held("P P P90 P60 P30 P0"));
    assert_true(is_held("P30 P30 P0 P P"));
    assert_false(is_held("P29 P29 P0 P P"));
    assert_false(is_held("P129 P129 P100 P P"));
}

/* Rules: P45.6 */
TEST(failures_without_a_pause_are_one_series_however_long_it_is) {
    assert_false(is_held("P P P P200 P180 P160 P140"));
    assert_false(is_held("P P P P60 P40 P20 P0"));
}

/* Rules: P45.6 */
TEST(members_that_do_not_count_continue_a_series) {
    assert_true(is_held("P P P200 P160 P120"));
    assert_false(is_held("P P P200 B180 P160 D140 P120"));
}

/* Rules: P45.6 */
TEST(a_series_that_ties_is_written_off_only_by_the_side_with_the_lowest_address) {
    assert_true(is_held("P P100 P100 P"));
    assert_false(is_held("P100 P P P100"));
}

/* Rules: P45.6 */
TEST(nothing_is_written_off_after_a_series_that_took_the_majority) {
    assert_false(is_held("P P P500 P500 P500 P500 P100"));
}

/* Rules: P45.6 */
TEST(a_machine_that_reaches_nobody_writes_nothing_off) {
    assert_false(is_held("P P200 P100"));
    assert_true(is_held("P D P200 P100"));
}

/* Rules: P45.7 */
TEST(only_permanent_machines_count_while_one_is_live) {
    assert_true(is_held("P D0 D0 D0"));
    assert_false(is_held("P D D D P0 P0"));
}

/* Rules: P45.7 */
TEST(disposable_machines_alone_need_both_majorities) {
    assert_true(is_held("D D D0"));
    assert_false(is_held("D D D0 D0 D0"));
    assert_true(is_held("D D P0"));
    assert_false(is_held("D P0 D0"));
    assert_false(is_held("D D D P0 P0"));
}

TEST(the_tally_is_certain_only_of_more_than_half) {
    assert_true(is_certain("P P P0 B0 D0 D0"));
    assert_true(is_certain("D D D0"));
    assert_false(is_certain("P P0"));
    assert_false(is_certain("D D P0"));
}
