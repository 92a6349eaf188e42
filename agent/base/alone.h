/* Whether it is worth waiting for what other machines know. */
#ifndef SELKIE_AGENT_BASE_ALONE_H
#define SELKIE_AGENT_BASE_ALONE_H

#include "agent/base/context.h"

/* Returns true if the agent reaches no other machine, and is not about to join one. */
bool agent_has_nobody_to_await(const struct agent_context *context);

/* Returns true if the agent expects another machine, and has reached none since its start. The programs on its own
 * machine do not count, or a single worker would hide that the agent is cut off. */
bool agent_awaits_first_machine(const struct agent_context *context);

#endif
