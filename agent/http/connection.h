/* A connection of the HTTP server, with its request and response. Internal to this directory. */
#ifndef SELKIE_AGENT_HTTP_CONNECTION_H
#define SELKIE_AGENT_HTTP_CONNECTION_H

#include "agent/http/body.h"
#include "agent/http/server.h"

/* Serves an accepted client. The connection is closed when its request is done, or if memory runs out. */
void http_connection_open(struct http_server *server, int client);

/* The server is stopping: closes the connection, unless a response is due. */
void http_connection_stop(struct http_connection *connection);

/* Close the connection if its response is a stream, or has not begun. */
void http_connection_abort_pending(struct http_connection *connection);

/* Returns how long the connection has held a slot and waited for its client, or 0 if it may not be evicted. */
uint64_t http_connection_idle_ms(struct http_connection *connection);

/* Closes an idle connection, and frees its slot at once. */
void http_connection_evict(struct http_connection *connection);

struct http_connection *http_connection_next(const struct http_connection *connection);

struct http_server *http_request_server(const struct http_request *request);

/* Returns true if the connection is closed, so that the response would be discarded. */
bool http_request_is_abandoned(const struct http_request *request);

/* Like http_respond with status 200. Takes ownership of the body. */
void http_respond_with_body(struct http_request *request, const char *type, struct http_body body);

/* Resumes accepting if the server is below its connection limit, or a connection is idle. */
void http_server_accept(struct http_server *server);

#endif
