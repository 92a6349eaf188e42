/* Voters start, stop, crash and are replaced in simulated sites, with the seeds for which the limits were recorded. */
#include "common/test.h"
#include "voter_changes.h"

TEST(no_change_of_the_voters_leaves_a_site_without_a_leader_for_long) {
    const unsigned loss_percent = 0;
    assert_true(voter_changes_play_all(RECORDED_SEEDS, loss_percent));
}

TEST(packet_loss_causes_no_second_leader_and_needs_no_operator) {
    const unsigned loss_percent = 10;
    assert_true(voter_changes_play_all(RECORDED_SEEDS, loss_percent));
}
