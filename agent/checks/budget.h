/* The descriptors that running checks may use. In a partition, all checks hang at once, and the agent still has to serve
 * commands, run handlers and write its files. */
#ifndef SELKIE_AGENT_CHECKS_BUDGET_H
#define SELKIE_AGENT_CHECKS_BUDGET_H

#include <stdbool.h>

bool check_budget_allows(unsigned files);
void check_budget_take(unsigned files);
void check_budget_return(unsigned files);

#endif
