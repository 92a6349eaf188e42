/* The model of voter_set.h is safe as specified, and unsafe without any one of its safety rules. slow_voter_set.c has
 * larger bounds. */
#include "checks.h"
#include "common/test.h"

/* ---- As specified, leases never overlap and terms rise ---- */

/* Rules: P36.47, P36.48, P36.49, P36.50, P36.51, P36.52, P36.54, P36.55 */

TEST(two_voters_are_safe_in_successive_changes) {
    assert_all_states_safe(
        (struct scenario){.voters = 2, .seats = 2, .quorum = 1, .max_campaigns = 3, .max_changes = 2});
}

TEST(two_voters_are_safe_if_one_stops_during_a_change) {
    assert_all_states_safe(
        (struct scenario){.voters = 2, .seats = 2, .quorum = 1, .max_campaigns = 2, .max_changes = 1, .max_stops = 1});
}

TEST(two_voters_are_safe_if_one_crashes_during_a_change) {
    assert_all_states_safe((struct scenario){
        .voters = 2, .seats = 1, .quorum = 1, .max_campaigns = 2, .max_changes = 1, .max_crashes = 1});
}

TEST(three_voters_are_safe_in_a_change) {
    assert_all_states_safe(
        (struct scenario){.voters = 3, .seats = 3, .quorum = 1, .max_campaigns = 2, .max_changes = 1});
}

TEST(three_voters_are_safe_if_two_stop) {
    assert_all_states_safe((struct scenario){.voters = 3, .seats = 3, .quorum = 1, .max_campaigns = 2, .max_stops = 2});
}

TEST(random_walks_are_safe) {
    const unsigned voters = 4, seats = 3, quorum = 1, walks = 6000;
    assert_walks_safe(voters, seats, quorum, walks);
}

/* ---- Mutants that a search finds ---- */

/* Rules: P36.50 */
TEST(a_term_repeats_if_a_campaign_survives_an_update_of_its_set) {
    const struct scenario scenario = {
        .voters = 2, .seats = 2, .quorum = 1, .max_campaigns = 2, .max_stops = 1, .mutant = CAMPAIGN_SURVIVES_UPDATE};
    assert_search_finds(TERM_DOES_NOT_RISE, scenario);
}

/* Rules: P36.50 */
TEST(a_term_repeats_if_a_stop_does_not_raise_the_floor) {
    const struct scenario scenario = {
        .voters = 3, .seats = 2, .quorum = 1, .max_campaigns = 2, .max_stops = 1, .mutant = STOP_WITHOUT_FLOOR};
    assert_search_finds(TERM_DOES_NOT_RISE, scenario);
}

/* Rules: P36.50 */
TEST(leases_overlap_if_a_voter_grants_an_older_version) {
    const struct scenario scenario = {
        .voters = 3, .seats = 1, .quorum = 1, .max_campaigns = 2, .max_changes = 1, .mutant = GRANTS_OLDER_VERSION};
    assert_search_finds(TWO_LEADERS, scenario);
}

/* Rules: P36.52 */
TEST(leases_overlap_if_any_half_of_the_seats_is_enough) {
    const struct scenario scenario = {
        .voters = 2, .seats = 2, .quorum = 1, .max_campaigns = 2, .mutant = HALF_IS_ENOUGH};
    assert_search_finds(TWO_LEADERS, scenario);
}

/* Rules: P36.52 */
TEST(leases_overlap_if_most_seats_need_no_holder) {
    const struct scenario scenario = {
        .voters = 3, .seats = 3, .quorum = 1, .max_campaigns = 2, .max_stops = 2, .mutant = NO_HOLDER_NEEDED};
    assert_search_finds(TWO_LEADERS, scenario);
}

/* Rules: P36.52 */
TEST(leases_overlap_if_a_stop_counts_without_its_wait) {
    const struct scenario scenario = {
        .voters = 3, .seats = 2, .quorum = 1, .max_campaigns = 2, .max_stops = 1, .mutant = STOP_WITHOUT_WAIT};
    assert_search_finds(TWO_LEADERS, scenario);
}

/* Rules: P36.54 */
TEST(leases_overlap_without_a_joint_list) {
    const struct scenario scenario = {
        .voters = 2, .seats = 1, .quorum = 1, .max_campaigns = 2, .max_changes = 1, .mutant = NO_JOINT_LIST};
    assert_search_finds(TWO_LEADERS, scenario);
}

/* Rules: P36.54 */
TEST(leases_overlap_if_a_step_does_not_wait_for_the_commit) {
    const struct scenario scenario = {
        .voters = 2, .seats = 1, .quorum = 1, .max_campaigns = 2, .max_changes = 1, .mutant = STEP_WITHOUT_COMMIT};
    assert_search_finds(TWO_LEADERS, scenario);
}

/* Rules: P36.54 */
TEST(leases_overlap_if_a_commit_counts_voters_that_have_not_stored_it) {
    const struct scenario scenario = {.voters = 2,
                                      .seats = 1,
                                      .quorum = 1,
                                      .max_campaigns = 2,
                                      .max_changes = 1,
                                      .max_crashes = 1,
                                      .mutant = COMMIT_WITHOUT_STORING};
    assert_search_finds(TWO_LEADERS, scenario);
}

/* ---- Mutants that need too long a history for a quick search ---- */

enum { ONLY_A = 1 << A, ONLY_B = 1 << B, A_B_C = 1 << A | 1 << B | 1 << C, A_D = 1 << A | 1 << D };

/* Returns a list in which these voters hold seats with their first IDs, in alphabetical order. */
static struct list held_by(name_set names) {
    return (struct list){.ids = names, .names = names, .first = (uint8_t)__builtin_ctz(names)};
}

/* Rules: P36.51 */
TEST(leases_overlap_if_a_name_makes_a_holder) {
    const struct scenario scenario = {.voters = 3,
                                      .seats = 1,
                                      .quorum = 1,
                                      .max_campaigns = 2,
                                      .max_changes = 1,
                                      .max_stops = 3,
                                      .mutant = NAME_MAKES_HOLDER};
    const struct action history[] = {
        /* A leads, and gives B and C a seat. C does not learn of its seat. */
        {STAND, .voter = A, .peer = A},
        {FINISH_ROUND, .voter = A},
        {FINISH_ROUND, .voter = A},
        {ADD_NEXT_LIST, .voter = A, .list = held_by(A_B_C)},
        {GET_GRANT, .voter = A, .peer = B},
        {FINISH_ROUND, .voter = A},
        {SWITCH_LISTS, .voter = A},
        {GET_GRANT, .voter = A, .peer = B},
        {FINISH_ROUND, .voter = A},
        /* B and C stop, so A is the only holder and renews alone. */
        {STOP, .voter = B},
        {STOP, .voter = C},
        {GET_RECORD, .voter = A, .peer = B},
        {GET_RECORD, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
        /* After a second stop, C's record no longer says that the ID of its seat has stopped. */
        {STOP, .voter = C},
        /* B and C take most seats, and C's seat is still held in B's set. */
        {EXPIRE_VOTE, .voter = B},
        {STAND, .voter = B, .peer = B},
        {GET_GRANT, .voter = B, .peer = C},
        {FINISH_ROUND, .voter = B},
    };
    assert_history_causes(TWO_LEADERS, scenario, history, sizeof history / sizeof *history);
}

/* Rules: P36.52 */
TEST(leases_overlap_if_a_leader_never_waits_for_a_stopped_seat) {
    const struct scenario scenario = {
        .voters = 4, .seats = 3, .quorum = 1, .max_campaigns = 2, .max_stops = 2, .mutant = LEADER_NEVER_WAITS};
    const struct action history[] = {
        /* A's lease rests on B. */
        {STAND, .voter = A, .peer = A},
        {GET_GRANT, .voter = A, .peer = B},
        {FINISH_ROUND, .voter = A},
        /* B stops. A learns of that, and so does D, which has no seat. */
        {STOP, .voter = B},
        {GET_RECORD, .voter = A, .peer = B},
        {STAND, .voter = D, .peer = B},
        /* C votes for D and stops. Only A learns of that, and renews alone although C's last vote was not its own. */
        {GET_GRANT, .voter = D, .peer = C},
        {STOP, .voter = C},
        {GET_RECORD, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
        /* B returns and votes for D, which then has most seats and the holder C. */
        {EXPIRE_VOTE, .voter = B},
        {GET_GRANT, .voter = D, .peer = B},
        {FINISH_ROUND, .voter = D},
    };
    assert_history_causes(TWO_LEADERS, scenario, history, sizeof history / sizeof *history);
}

/* Rules: P36.54 */
TEST(leases_overlap_if_the_set_does_not_get_the_term_of_a_new_leader) {
    const struct scenario scenario = {
        .voters = 3, .seats = 3, .quorum = 1, .max_campaigns = 3, .max_changes = 2, .mutant = NO_NEW_TERM};
    const struct action history[] = {
        /* A wins with C, and adds a next list that no other voter sees. Its lease ends. */
        {STAND, .voter = A, .peer = A},
        {GET_GRANT, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
        {GET_GRANT, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
        {ADD_NEXT_LIST, .voter = A, .list = held_by(ONLY_A)},
        {EXPIRE_VOTE, .voter = A},
        {EXPIRE_VOTE, .voter = C},
        /* B wins with C, and adds another next list under the same version. */
        {STAND, .voter = B, .peer = C},
        {GET_GRANT, .voter = B, .peer = C},
        {FINISH_ROUND, .voter = B},
        {GET_GRANT, .voter = B, .peer = C},
        {FINISH_ROUND, .voter = B},
        {ADD_NEXT_LIST, .voter = B, .list = held_by(ONLY_B)},
        /* B completes that change, and renews alone. */
        {GET_GRANT, .voter = B, .peer = C},
        {FINISH_ROUND, .voter = B},
        {SWITCH_LISTS, .voter = B},
        {FINISH_ROUND, .voter = B},
        /* C grants A's Vote, because their versions are equal. */
        {EXPIRE_VOTE, .voter = C},
        {STAND, .voter = A, .peer = C},
        {GET_GRANT, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
    };
    assert_history_causes(TWO_LEADERS, scenario, history, sizeof history / sizeof *history);
}

/* Rules: P36.54 */
TEST(leases_overlap_if_the_set_gets_the_new_term_only_at_the_first_step) {
    const struct scenario scenario = {.voters = 3,
                                      .seats = 3,
                                      .quorum = 1,
                                      .max_campaigns = 4,
                                      .max_changes = 2,
                                      .mutant = NEW_TERM_ONLY_AT_FIRST_STEP};
    const struct action history[] = {
        /* A wins with C, and adds a next list that no other voter sees. Its lease ends. */
        {STAND, .voter = A, .peer = A},
        {GET_GRANT, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
        {GET_GRANT, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
        {ADD_NEXT_LIST, .voter = A, .list = held_by(ONLY_A)},
        {EXPIRE_VOTE, .voter = A},
        {EXPIRE_VOTE, .voter = C},
        /* The same happens to B, whose version has a higher term. This is figure 3.7 of the Raft dissertation. */
        {STAND, .voter = B, .peer = C},
        {GET_GRANT, .voter = B, .peer = C},
        {FINISH_ROUND, .voter = B},
        {GET_GRANT, .voter = B, .peer = C},
        {FINISH_ROUND, .voter = B},
        {ADD_NEXT_LIST, .voter = B, .list = held_by(ONLY_B)},
        {EXPIRE_VOTE, .voter = B},
        {EXPIRE_VOTE, .voter = C},
        /* A wins again, commits its old version with C, completes its change, and renews alone. */
        {STAND, .voter = A, .peer = C},
        {GET_GRANT, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
        {GET_GRANT, .voter = A, .peer = C},
        {FINISH_ROUND, .voter = A},
        {SWITCH_LISTS, .voter = A},
        {FINISH_ROUND, .voter = A},
        /* C grants B's Vote, because B's version is newer than the committed version. */
        {EXPIRE_VOTE, .voter = C},
        {STAND, .voter = B, .peer = C},
        {GET_GRANT, .voter = B, .peer = C},
        {FINISH_ROUND, .voter = B},
    };
    assert_history_causes(TWO_LEADERS, scenario, history, sizeof history / sizeof *history);
}

/* ---- The exceptions of elections.md ---- */

/* Rules: P36.53 */
TEST(leases_overlap_if_two_sides_bootstrap) {
    const struct scenario scenario = {
        .voters = 2, .seats = 1, .quorum = 1, .max_campaigns = 2, .max_stops = 1, .allows = {.bootstrap = true}};
    assert_search_finds(TWO_LEADERS, scenario);
}

/* Rules: P36.52 */
TEST(leases_overlap_if_replaced_voters_return_out_of_reach) {
    const struct scenario scenario = {.voters = 4,
                                      .seats = 3,
                                      .quorum = 2,
                                      .max_campaigns = 2,
                                      .max_changes = 1,
                                      .max_stops = 2,
                                      .allows = {.returned_voters = true}};
    const struct action history[] = {
        /* B and C stop. A wins as the only holder, and D completes its quorum. */
        {STOP, .voter = B},
        {STOP, .voter = C},
        {GET_RECORD, .voter = A, .peer = B},
        {STAND, .voter = A, .peer = C},
        {GET_GRANT, .voter = A, .peer = D},
        {FINISH_ROUND, .voter = A},
        /* A replaces B and C with D. */
        {GET_GRANT, .voter = A, .peer = D},
        {FINISH_ROUND, .voter = A},
        {ADD_NEXT_LIST, .voter = A, .list = held_by(A_D)},
        {GET_GRANT, .voter = A, .peer = D},
        {FINISH_ROUND, .voter = A},
        {SWITCH_LISTS, .voter = A},
        {GET_GRANT, .voter = A, .peer = D},
        {FINISH_ROUND, .voter = A},
        /* B and C return. They are a quorum, and take most seats of the old list. */
        {STAND, .voter = B, .peer = C},
        {GET_GRANT, .voter = B, .peer = C},
        {FINISH_ROUND, .voter = B},
    };
    assert_history_causes(TWO_LEADERS, scenario, history, sizeof history / sizeof *history);
}

/* Each exception needs a quorum on both sides. */
TEST(the_exceptions_are_harmless_with_a_majority_quorum) {
    assert_all_states_safe((struct scenario){.voters = 3,
                                             .seats = 3,
                                             .quorum = 2,
                                             .max_campaigns = 2,
                                             .max_stops = 2,
                                             .allows = {.bootstrap = true, .returned_voters = true}});
}
