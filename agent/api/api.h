/* The HTTP API of the agent (docs/api.md). */
#ifndef SELKIE_AGENT_API_API_H
#define SELKIE_AGENT_API_API_H

#include "agent/base/log.h"
#include "agent/http/server.h"
#include "selkie/node.h"

#include <stdbool.h>

struct agent;
struct agent_event;

/* The request handlers for the control socket and for --http. Their context is the agent. */
void api_handle(void *agent, struct http_request *request);
void api_handle_remote(void *context, struct http_request *request);

/* The same for a client socket. Its context is a struct client_socket. */
void api_handle_client(void *context, struct http_request *request);

/* The http_excess_cb of the Unix sockets. It names the limit of a route whose limit is far below that of a request. */
const char *api_explain_excess(const char *target);

/* A member answered selkie_node_ping. */
void reachability_answered(struct agent *agent, const struct selkie_inet *address, uint64_t round_trip_us);
void reachability_answered_full_size(struct agent *agent, const struct selkie_inet *address);

/* Publish an event or a log line to monitors, and add it to the history. The second is a log_listener for the agent. */
void api_publish_event(struct agent *agent, const struct agent_event *event);
void api_publish_log_line(void *context, const char *time, const struct log_line *line);

/* Tells the streams with the filter `stopping` that the agent has begun to leave. */
void api_publish_stop(struct agent *agent);

/* Handles a reply to a query, or the end of the query. */
void api_replied(struct agent *agent, const struct selkie_node_reply *reply);

/* The agent has left the cluster: responds to the pending leave requests. */
void api_notify_left(struct agent *agent, bool heard);

#endif
