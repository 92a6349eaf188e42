/* The leader of the cluster: whether this member can lead, and who is told which one does.
 *
 * When the agent leaves, the handlers for `leader` end first, so that the next leader does not begin before this one has
 * stopped. */
#ifndef SELKIE_AGENT_LEADER_H
#define SELKIE_AGENT_LEADER_H

#include "cli/error.h"
#include "selkie/node.h"

#include <uv.h>

struct agent;
struct agent_options;

struct lead {
    struct selkie_node_leader told; /* the one that handlers and monitors know; term 0: there is none */
    uv_timer_t timer;               /* while handlers end */
    uint64_t ends_ms;               /* when it waits for them no longer */
    void (*ended)(struct agent *agent);
};

/* Lead or not, as these options say. */
bool lead_use_settings(struct agent *agent, const struct agent_options *options, struct error *error);

/* Another member leads, or none does (NULL). */
void lead_tell(struct agent *agent, const struct selkie_node_leader *leader);

/* Tell the handlers that this member does not lead any more, and call `ended` when they know it. The cluster learns it
 * later. */
void lead_end(struct agent *agent, void (*ended)(struct agent *agent));

#endif
