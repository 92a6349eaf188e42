/* The finding about this agent's advertised address. */
#ifndef SELKIE_AGENT_STATUS_ADDRESS_H
#define SELKIE_AGENT_STATUS_ADDRESS_H

#include "agent/status/findings.h"

struct agent;

/* Call it last: a doubtful address is a problem only if other findings show that it does harm. */
void status_report_address(const struct agent *agent, struct findings *findings);

#endif
