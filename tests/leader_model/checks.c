#include "checks.h"

#include "common/seed.h"
#include "common/test.h"

#include <stdio.h>

static void assert_no_violation(const struct scenario *scenario, const struct result *result) {
    if (result->violation != UNEVENTFUL) {
        print_history(scenario, &result->history);
        fail_msg("%s", result->violation == TWO_LEADERS ? "two leases overlap" : "a term does not rise");
    }
}

static void assert_safe_and_active(const struct scenario *scenario, const struct result *result) {
    printf("%u voters, %u seats, quorum %u: %zu states, %zu successors elected, %zu changes completed\n",
           scenario->voters, scenario->seats, scenario->quorum, result->states, result->successors_elected,
           result->changes_completed);
    assert_no_violation(scenario, result);
    assert_true(result->successors_elected > 0);
    if (scenario->max_changes > 0) {
        assert_true(result->changes_completed > 0);
    }
}

void assert_all_states_safe(struct scenario scenario) {
    const struct result result = search_all_states(&scenario);
    assert_safe_and_active(&scenario, &result);
}

void assert_walks_safe(unsigned voters, unsigned seats, unsigned quorum, unsigned walks) {
    enum { MANY = 100 }; /* terms and version numbers still fit into a byte */
    struct scenario scenario = {
        .voters = voters,
        .seats = seats,
        .quorum = quorum,
        .max_campaigns = MANY,
        .max_changes = MANY,
        .max_stops = MANY,
        .max_delays = MANY,
    };
    /* With crashes, each commit waits for snapshots, so those walks complete far fewer changes. */
    const struct result without_crashes = search_random_walks(&scenario, shifted_seed(1), walks / 2);
    assert_safe_and_active(&scenario, &without_crashes);
    scenario.max_crashes = MANY;
    const struct result with_crashes = search_random_walks(&scenario, shifted_seed(2), walks / 2);
    assert_safe_and_active(&scenario, &with_crashes);
}

void assert_history_causes(enum outcome violation, struct scenario scenario, const struct action *history,
                           size_t length) {
    const struct result broken = replay_history(&scenario, history, length);
    if (broken.violation != violation || broken.history.length != length) {
        print_history(&scenario, &broken.history);
    }
    assert_int_equal(broken.history.length, length);
    assert_int_equal(broken.violation, violation);

    scenario.mutant = NO_MUTANT;
    scenario.allows = (struct exceptions){};
    const struct result intact = replay_history(&scenario, history, length);
    assert_no_violation(&scenario, &intact);
}

void assert_search_finds(enum outcome violation, struct scenario scenario) {
    const struct result result = search_all_states(&scenario);
    assert_int_equal(result.violation, violation);
    assert_history_causes(violation, scenario, result.history.actions, result.history.length);
}
