/* Who steps back among 200 members. */
#include "trial.h"

#include "common/test.h"

/* Rules: P44.1 */
NETWORK_TEST(healthy_members_do_not_become_impaired) {
    trial_spare_healthy_members(200, 300, 1);
}

NETWORK_TEST(a_lossy_member_gives_up_its_keys) {
    const struct outcome outcome = TRIAL(FAULT_LOSS_BOTH, .members = 200, .sick = 1, .percent = 80, .seed = 1);
    assert_int_equal(outcome.healthy_impaired, 0);
    assert_true(outcome.owned_percent <= 15 && outcome.moves <= 5);
}
