/* Three ways to run the model of voter_set.h: through all states, on random walks, and along a given history. Each ends
 * at the first violation. */
#ifndef LEADER_MODEL_SEARCH_H
#define LEADER_MODEL_SEARCH_H

#include "voter_set.h"

enum { MAX_HISTORY = 400 };

struct history {
    size_t length;
    struct action actions[MAX_HISTORY];
};

struct result {
    enum outcome violation; /* UNEVENTFUL if there is none */
    struct history history; /* that leads to the violation */
    size_t states;          /* distinct only in search_all_states */
    size_t successors_elected, changes_completed;
};

/* exhaustive.c: searches breadth first, so a violation comes with a shortest history. */
struct result search_all_states(const struct scenario *scenario);

/* walks.c */
struct result search_random_walks(const struct scenario *scenario, uint64_t seed, unsigned walks);

/* history.c: skips the actions that are not enabled, so the same history can run with and without a mutant. */
struct result replay_history(const struct scenario *scenario, const struct action *actions, size_t length);

/* Counts the outcome of an action, and returns true if it is a violation. */
bool count_outcome(struct result *result, enum outcome outcome);

/* Prints each action, and the state of its voter afterwards. */
void print_history(const struct scenario *scenario, const struct history *history);

#endif
