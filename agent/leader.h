/* Leader election in the agent: applies --lead and --quorum, and notifies handlers and monitors of the leader.
 *
 * When the agent leaves, its `leader` handlers finish first, so that the next leader does not start its work before
 * this one has stopped. */
#ifndef SELKIE_AGENT_LEADER_H
#define SELKIE_AGENT_LEADER_H

#include "cli/error.h"
#include "selkie/node.h"

#include <uv.h>

struct agent;
struct agent_options;

struct lead {
    struct selkie_node_leader notified; /* the last leader that was delivered; term 0: none */
    uv_timer_t timer;                   /* polls while the handlers finish */
    uint64_t ends_ms;                   /* the deadline for the handlers */
    void (*ended)(struct agent *agent);
};

/* Applies --lead and --quorum. */
bool lead_use_settings(struct agent *agent, const struct agent_options *options, struct error *error);

/* The leader has changed. NULL means that there is none. */
void lead_notify(struct agent *agent, const struct selkie_node_leader *leader);

/* Notifies the handlers that this member no longer leads, and calls `ended` when they have finished. The cluster learns
 * of it afterwards. */
void lead_end(struct agent *agent, void (*ended)(struct agent *agent));

#endif
