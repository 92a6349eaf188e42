/* Metrics of the whole cluster as this agent sees it: the instances per service, and a hash of the live members. They
 * are collected member by member, so that a scrape can pause in between. */
#ifndef SELKIE_AGENT_API_CLUSTER_METRICS_H
#define SELKIE_AGENT_API_CLUSTER_METRICS_H

#include "cli/json.h"
#include "selkie/node.h"

#include <stdio.h>

struct agent;

/* All zeros at the start. */
struct cluster_metrics {
    json_t *passing; /* the number of passing instances per service, whose name is in lower case */
    uint32_t members_hash;
};

void cluster_metrics_add(struct cluster_metrics *metrics, const struct selkie_node_member *member);
void cluster_metrics_print(FILE *out, const struct agent *agent, struct cluster_metrics *metrics);
void cluster_metrics_free(struct cluster_metrics *metrics);

#endif
