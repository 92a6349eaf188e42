/* Who steps back among 200 members. */
#include "trial.h"

#include "common/test.h"

/* Rules: P44.1 */
static void healthy_members_do_not_become_impaired(void **state) {
    (void)state;
    trial_spare_healthy_members(200, 300, 1);
}

static void a_lossy_member_gives_up_its_keys(void **state) {
    (void)state;
    const struct outcome outcome = TRIAL(FAULT_LOSS_BOTH, .members = 200, .sick = 1, .percent = 80, .seed = 1);
    assert_int_equal(outcome.healthy_impaired, 0);
    assert_true(outcome.owned_percent <= 15 && outcome.moves <= 5);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        NETWORK_TEST(healthy_members_do_not_become_impaired),
        NETWORK_TEST(a_lossy_member_gives_up_its_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
