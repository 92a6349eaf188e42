/* The metrics of named elections. */
#ifndef SELKIE_AGENT_API_ELECTION_METRICS_H
#define SELKIE_AGENT_API_ELECTION_METRICS_H

#include "agent/api/election_cursor.h"

#include <stdio.h>

struct agent;

/* The elections that have been read. Start with all fields zero. */
struct election_metrics {
    struct election_cursor cursor;
    struct selkie_node_election *states;
    size_t count, capacity;
};

/* Reads one more election. Returns false if there is none. */
bool election_metrics_read_next(struct election_metrics *elections, const selkie_node *node);

void election_metrics_print(FILE *out, const struct agent *agent, const struct election_metrics *elections);

void election_metrics_free(struct election_metrics *elections);

#endif
