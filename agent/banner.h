/* Says where the agent runs, and with which command another one joins it. */
#ifndef SELKIE_AGENT_BANNER_H
#define SELKIE_AGENT_BANNER_H

#include "agent/agent_state.h"

/* Write it to the log, and for people to standard output. */
void invite_others(const struct agent *agent);

#endif
