/* What the cluster of `selkie demo --web-ui` does, so that each view of the web UI has something to show. */
#ifndef SELKIE_COMMANDS_DEMO_WORKLOAD_H
#define SELKIE_COMMANDS_DEMO_WORKLOAD_H

#include "commands/demo_agents.h"

/* Gives the agents further services, health checks and an election. Call it before they start. */
void demo_workload_configure(struct demo_agents *demo);

/* Reports the results of the health checks to each agent that can respond. */
bool demo_workload_report_checks(const struct demo_agents *demo, struct error *error);

/* Writes a few keys, and runs a job. All agents must be running. */
bool demo_workload_run(const struct demo_agents *demo, struct error *error);

#endif
