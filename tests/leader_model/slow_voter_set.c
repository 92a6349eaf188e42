/* The cases of the model of voter_set.h that take too long to run before a merge. */
#include "checks.h"
#include "common/test.h"

/* Rules: P36.47, P36.48, P36.49, P36.50, P36.51, P36.52, P36.54, P36.55 */

TEST(two_voters_are_safe_if_one_stops_in_successive_changes) {
    assert_all_states_safe(
        (struct scenario){.voters = 2, .seats = 2, .quorum = 1, .max_campaigns = 3, .max_changes = 2, .max_stops = 1});
}

TEST(three_voters_are_safe_if_one_stops_during_a_change) {
    assert_all_states_safe(
        (struct scenario){.voters = 3, .seats = 3, .quorum = 1, .max_campaigns = 2, .max_changes = 1, .max_stops = 1});
}

TEST(three_voters_are_safe_if_a_record_arrives_late) {
    assert_all_states_safe(
        (struct scenario){.voters = 3, .seats = 3, .quorum = 1, .max_campaigns = 2, .max_stops = 1, .max_delays = 1});
}

TEST(three_voters_are_safe_in_three_stops) {
    assert_all_states_safe((struct scenario){.voters = 3, .seats = 3, .quorum = 1, .max_campaigns = 2, .max_stops = 3});
}

TEST(four_voters_are_safe_if_one_stops) {
    assert_all_states_safe((struct scenario){.voters = 4, .seats = 3, .quorum = 1, .max_campaigns = 2, .max_stops = 1});
}

TEST(random_walks_are_safe) {
    enum { WALKS = 30000 };
    for (unsigned voters = 3; voters <= MAX_VOTERS; voters++) {
        for (unsigned quorum = 1; 2 * quorum <= voters; quorum++) {
            const unsigned seats = voters - 1;
            assert_walks_safe(voters, seats, quorum, WALKS);
        }
    }
}
