/* The members that failed before this agent started. The protocol does not tell a newcomer of them, so the agent asks
 * the agent that has run longest, when somebody wants its status. The answer changes nothing but the status.
 * docs/protocol/status.md has the rules. */
#ifndef SELKIE_AGENT_STATUS_EARLIER_FAILURES_H
#define SELKIE_AGENT_STATUS_EARLIER_FAILURES_H

#include "agent/status/findings.h"
#include "agent/status/phrases.h"
#include "selkie/node.h"

struct agent;

/* Sends the query, if one is due. */
void earlier_failures_ask(struct agent *agent);

/* Returns true while a status should wait for the answer. */
bool earlier_failures_awaits_answer(const struct agent *agent);

/* Returns false for a reply to any other query. */
bool earlier_failures_replied(struct agent *agent, const struct selkie_node_reply *reply);

/* Returns the members in an answer that this agent does not know. `answer` may be NULL. */
struct names earlier_failures_find_unknown(const struct agent *agent, const char *answer);

void earlier_failures_report(const struct agent *agent, struct findings *findings);

void earlier_failures_free(struct agent *agent);

#endif
