/* The metrics of named elections. */
#ifndef SELKIE_AGENT_API_ELECTION_METRICS_H
#define SELKIE_AGENT_API_ELECTION_METRICS_H

#include <stdio.h>

struct agent;

void election_metrics_print(FILE *out, const struct agent *agent);

#endif
