/* When the tenure of a key changes, and when it stays. */
#include "node/keeper.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/test.h"

enum { KEYS = 60, FORMER_CANDIDATES_MAX = 1024 };

/* What member 0 has seen of each key. */
static struct {
    uint64_t tenure;
    bool is_own;
} seen[KEYS];

static unsigned returned, kept; /* how many keys have come back to member 0, and have stayed there in their tenure */

static void look(void) {
    for (uint32_t key = 0; key < KEYS; key++) {
        seen[key].tenure = keeper_tenure(0, key);
        seen[key].is_own = keeper_owns(0, key);
    }
}

/* Fails unless each key that has come back to member 0 since the last look has a new tenure. */
static void follow_keys(void) {
    returned = kept = 0;
    for (uint32_t key = 0; key < KEYS; key++) {
        if (keeper_owns(0, key) && !seen[key].is_own) {
            assert_int_not_equal(keeper_tenure(0, key), seen[key].tenure);
            returned++;
        } else if (seen[key].is_own && keeper_tenure(0, key) == seen[key].tenure) {
            kept++;
        }
    }
    look();
}

static unsigned count_own_keys(void) {
    unsigned count = 0;
    for (uint32_t key = 0; key < KEYS; key++) {
        if (seen[key].is_own) {
            count++;
        }
    }
    return count;
}

/* Some keys have come back, and all that member 0 had have kept their tenure. */
static void expect_only_returned_keys_to_change(void) {
    const unsigned own_before = count_own_keys();
    follow_keys();
    assert_true(returned > 0);
    assert_int_equal(kept, own_before);
}

static void expect_no_change(void) {
    for (uint32_t key = 0; key < KEYS; key++) {
        assert_int_equal(keeper_tenure(0, key), seen[key].tenure);
    }
    look();
}

static void expect_break(void) {
    for (uint32_t key = 0; key < KEYS; key++) {
        assert_int_not_equal(keeper_tenure(0, key), seen[key].tenure);
    }
    look();
}

static void set_available(unsigned member, bool is_available) {
    assert_int_equal(selkie_node_set_available(ledger_node(member), is_available), 0);
    ledger_run(SELKIE_S(2));
}

static void crash(unsigned member) {
    network_crash(&ledger.network, member);
    ledger_run(SELKIE_S(15));
}

/* Rules: P38.11 */
LEDGER_TEST(without_the_option_no_tenure_lasts) {
    keeper_init(1, NULL);
    ledger_start();
    const uint64_t first = keeper_tenure(0, 1);
    assert_int_not_equal(first, 0);
    assert_int_not_equal(keeper_tenure(0, 1), first);
}

/* Rules: P38.14 */
LEDGER_TEST(a_new_node_repeats_no_tenure_of_the_former) {
    static const char *const options[] = {NULL, ""};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        keeper_init(1, options[i]);
        ledger_start();
        const uint64_t latest = keeper_tenure(0, 1);
        exchange_restart(0);
        assert_true(keeper_tenure(0, 1) > latest); /* tenures rise, so this excludes all earlier ones */
        ledger_free();
    }
}

/* ---- Other candidates ---- */

/* Rules: P38.14 */
LEDGER_TEST(only_the_keys_of_a_candidate_that_goes_or_falls_get_a_new_tenure) {
    keeper_form(4);
    keeper_set_tag(1, "weight", "4");
    look();
    keeper_set_tag(1, "weight", "1");
    expect_only_returned_keys_to_change();
    set_available(2, false);
    expect_only_returned_keys_to_change();
    crash(3);
    expect_only_returned_keys_to_change();
}

/* Rules: P38.14 */
LEDGER_TEST(a_key_keeps_its_tenure_when_it_moves_away_and_loses_it_when_it_returns) {
    keeper_form(2);
    keeper_set_tag(1, "weight", "0");
    look();
    keeper_set_tag(1, "weight", "1");
    expect_no_change();
    assert_true(count_own_keys() < KEYS);
    keeper_set_tag(1, "weight", "0");
    expect_only_returned_keys_to_change();
}

/* Rules: P38.14 */
LEDGER_TEST(tags_restarts_and_members_outside_the_filter_change_no_tenure) {
    keeper_init(3, "role=cache");
    ledger_start();
    keeper_set_tag(0, "role", "cache");
    keeper_set_tag(1, "role", "cache");
    look();
    keeper_set_tag(0, "version", "2");
    keeper_set_tag(1, "version", "2");
    exchange_restart(2);
    ledger_run(SELKIE_S(5));
    crash(2);
    expect_no_change();
}

/* Rules: P38.14 */
LEDGER_TEST(a_candidate_that_is_superseded_by_a_lighter_one_counts_as_gone) {
    keeper_form(3);
    keeper_set_tag(2, "weight", "0");
    keeper_set_tag(2, "owner-id", "twin");
    keeper_set_tag(1, "owner-id", "twin");
    keeper_set_tag(1, "weight", "9");
    look();
    keeper_set_tag(2, "weight", "1"); /* of equal generations, the higher address counts */
    expect_only_returned_keys_to_change();
}

static void change_other_member(const char *tag, unsigned value) {
    char text[12];
    snprintf(text, sizeof text, "%u", value);
    keeper_set_tag(1, tag, text);
}

/* Rules: P38.14 */
LEDGER_TEST(former_candidates_are_forgotten_without_a_break) {
    keeper_form(2);
    look();
    for (unsigned id = 0; id < FORMER_CANDIDATES_MAX + 20; id++) {
        change_other_member("owner-id", id);
        follow_keys();
        assert_true(kept > 0);
    }
}

/* Rules: P38.14 */
LEDGER_TEST(a_candidate_that_keeps_returning_never_changes_the_other_keys) {
    keeper_form(2);
    const uint32_t key = ledger_key("0");
    const uint64_t tenure = keeper_tenure(0, key);
    for (unsigned step = 0; step < 2 * (FORMER_CANDIDATES_MAX + 20); step++) {
        change_other_member("weight", step % 2);
    }
    assert_int_equal(keeper_tenure(0, key), tenure);
}

/* ---- Breaks ---- */

/* Rules: P38.15 */
LEDGER_TEST(a_pause_of_half_the_time_to_fail_is_a_break) {
    keeper_init(2, "");
    ledger.network.options.failed_after_us = SELKIE_S(20);
    ledger_start();
    look();
    const unsigned changes = keeper_owner_changes[0];
    ledger_pause(0, SELKIE_MS(9900));
    ledger_run(SELKIE_S(11));
    expect_no_change();
    assert_int_equal(keeper_owner_changes[0], changes);
    ledger_pause(0, SELKIE_S(11)); /* it counts from the next timer, which is at most a second away */
    ledger_run(SELKIE_S(12));
    expect_break();
    assert_int_equal(keeper_owner_changes[0], changes + 1);
}

/* Rules: P38.15 */
LEDGER_TEST(a_rise_of_the_own_rank_is_a_break_and_a_fall_is_none) {
    keeper_form(2);
    look();
    set_available(0, false);
    expect_no_change();
    set_available(0, true);
    expect_break();
    keeper_set_tag(0, "weight", "2");
    expect_break();
    keeper_set_tag(0, "weight", "0");
    expect_no_change();
    keeper_set_tag(0, "weight", "1");
    expect_break();
    keeper_set_tag(0, "owner-id", "a");
    expect_break();
    ledger_move(0, "10.0.0.99:7946"); /* it keeps its keys, but the others see its old address leave */
    expect_break();
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_that_was_superseded_has_a_break_when_its_twin_goes) {
    keeper_form(3);
    keeper_set_tag(0, "owner-id", "twin");
    keeper_set_tag(0, "weight", "9");
    keeper_set_tag(2, "owner-id", "twin");
    look();
    assert_int_equal(count_own_keys(), 0);
    crash(2);
    expect_break();
}

/* Rules: P38.15 */
LEDGER_TEST(a_candidate_that_goes_while_the_own_rank_is_lowered_is_a_break) {
    keeper_form(2);
    set_available(0, false);
    look();
    crash(1); /* it had all keys, also those for which its score is lower */
    expect_break();
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_without_keys_keeps_its_tenures_while_others_step_back_and_leave) {
    keeper_form(4);
    look();
    set_available(0, false);
    set_available(1, false);
    expect_no_change();
    assert_int_equal(selkie_node_leave(ledger_node(1), SELKIE_S(1)), 0);
    ledger_run(SELKIE_S(2));
    expect_no_change();
    keeper_set_tag(0, "weight", "0"); /* the other way to give up all keys */
    keeper_set_tag(2, "weight", "0");
    expect_no_change();
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_without_keys_has_a_break_when_a_successor_fails) {
    keeper_form(3);
    set_available(0, false);
    look();
    crash(1); /* its writes are lost, so nothing would displace the older values that member 0 hands over */
    expect_break();
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_without_keys_has_a_break_when_a_successor_restarts_with_another_rank) {
    keeper_form(3);
    keeper_set_tag(1, "weight", "2"); /* the next process lacks this tag */
    set_available(0, false);
    look();
    exchange_restart(1);
    ledger_run(SELKIE_S(5));
    expect_break();
}

/* Members 0 and 1 are no candidates afterwards, and member 1 has served some keys of member 0. */
static void step_back_in_turn(void) {
    keeper_form(4);
    keeper_set_tag(3, "weight", "0"); /* a client */
    keeper_set_tag(0, "weight", "0");
    look();
    keeper_set_tag(1, "weight", "0");
    expect_no_change();
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_without_keys_has_a_break_when_a_successor_fails_during_its_own_handover) {
    step_back_in_turn();
    crash(1);
    expect_break();
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_without_keys_has_a_break_when_a_successor_restarts_during_its_own_handover) {
    step_back_in_turn();
    exchange_restart(1);
    ledger_run(SELKIE_S(5));
    expect_break();
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_without_keys_keeps_its_tenures_when_a_client_fails_or_a_successor_leaves_and_returns) {
    step_back_in_turn();
    crash(3);
    expect_no_change();
    assert_int_equal(selkie_node_leave(ledger_node(1), SELKIE_S(1)), 0);
    ledger_run(SELKIE_S(2));
    exchange_restart(1);
    ledger_run(SELKIE_S(5));
    expect_no_change();
}

/* Rules: P38.15 */
LEDGER_TEST(keys_that_return_to_an_unavailable_member_have_new_tenures) {
    keeper_form(3);
    set_available(0, false);
    set_available(1, false);
    look();
    set_available(2, false); /* all members are equal again */
    expect_break();
    assert_true(count_own_keys() > 0);
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_with_a_lowered_weight_has_a_break_when_another_steps_back) {
    keeper_form(3);
    keeper_set_tag(0, "weight", "9");
    keeper_set_tag(0, "weight", "1");
    look();
    set_available(1, false);
    expect_break();
}

static bool has_memory;

static void *resize_if_allowed(void *ctx, void *memory, size_t old_size, size_t size) {
    (void)ctx, (void)old_size;
    if (size == 0) {
        free(memory);
        return NULL;
    }
    return has_memory ? realloc(memory, size) : NULL;
}

/* Rules: P38.15 */
LEDGER_TEST(no_tenure_lasts_while_there_is_no_memory) {
    static const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize_if_allowed};
    has_memory = true;
    keeper_init(2, "");
    ledger.network.options.allocator = &allocator;
    ledger_start();
    look();
    has_memory = false;
    crash(1);
    expect_break();
    expect_break();
    has_memory = true;
    expect_break();
    assert_in_range(keeper_time_request(1), SELKIE_MS(500), SELKIE_MS(700));
    expect_no_change();
}
