/* The assertions that the tests of the model share. */
#ifndef LEADER_MODEL_CHECKS_H
#define LEADER_MODEL_CHECKS_H

#include "search.h"

/* Both fail with the history of a violation. They also fail if the search has elected no successor, or has completed no
 * change although the scenario has changes, because it would then prove nothing. */
void assert_all_states_safe(struct scenario scenario);
void assert_walks_safe(unsigned voters, unsigned seats, unsigned quorum, unsigned walks);

/* Both fail unless the scenario's mutant or exception causes this violation. The same history must be harmless without
 * the mutant or exception. */
void assert_search_finds(enum outcome violation, struct scenario scenario);
void assert_history_causes(enum outcome violation, struct scenario scenario, const struct action *history,
                           size_t length);

#endif
