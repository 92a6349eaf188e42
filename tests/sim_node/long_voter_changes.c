/* Voters start, stop, crash and are replaced in simulated sites. slow_many_voter_changes.c has more seeds. */
#include "common/test.h"
#include "voter_changes.h"

/* Rules: P36.48, P36.51, P36.52, P36.55 */
TEST(voters_can_start_and_stop_in_any_order) {
    const unsigned seeds = 4, loss_percent = 0;
    assert_true(voter_changes_play_all(seeds, loss_percent));
}
