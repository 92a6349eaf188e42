/* An isolated agent does not know the other members, so a check that finds no objection among them proves nothing. */
#ifndef SELKIE_AGENT_ISOLATION_H
#define SELKIE_AGENT_ISOLATION_H

#include <stdbool.h>

struct agent;

#define ISOLATED_TEXT "the agent has not joined its cluster, or all other members have failed"

/* Tells an agent that lacks its cluster from a cluster of one. Members that have left are not expected back. */
bool agent_is_isolated(const struct agent *agent);

#endif
