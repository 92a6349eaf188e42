/* The HTTP API of the agent (docs/api.md). */
#ifndef SELKIE_AGENT_API_API_H
#define SELKIE_AGENT_API_API_H

#include "agent/http/server.h"
#include "selkie/node.h"

#include <stdbool.h>

struct agent;
struct occurrence;

/* The request handlers for the control socket and for --http. Their context is the agent. */
void api_handle(void *agent, struct http_request *request);
void api_handle_visitor(void *agent, struct http_request *request);

/* A member answered selkie_node_ping. */
void reachability_answered(struct agent *agent, const struct selkie_inet *address, uint64_t round_trip_us);

/* Publish an event or a log line to monitors, and add it to the history. The second is a log_listener for the agent. */
void api_tell_occurrence(struct agent *agent, const struct occurrence *occurrence);
void api_tell_line(void *context, enum selkie_log_level level, const char *time, const char *message);

/* Handles a reply to a query, or the end of the query. */
void api_replied(struct agent *agent, const struct selkie_node_reply *reply);

/* The agent has left the cluster: responds to the pending leave requests. */
void api_tell_left(struct agent *agent, bool heard);

#endif
