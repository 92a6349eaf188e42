/* A client of the HTTP server: its request, and the response. For http/server.c. */
#ifndef SELKIE_AGENT_HTTP_CONNECTION_H
#define SELKIE_AGENT_HTTP_CONNECTION_H

#include "agent/http/server.h"

/* Serve a client that was accepted. It is closed when its request is done, or if there is no memory. */
void http_connection_open(struct http_server *server, int client);

/* The server stops: close the connection, unless a response is due. */
void http_connection_stop(struct http_connection *connection);

/* Close the connection if its response is a stream, or has not begun. */
void http_connection_abort_pending(struct http_connection *connection);

struct http_connection *http_connection_next(const struct http_connection *connection);

/* Accept further clients if there are places. */
void http_server_accept(struct http_server *server);

#endif
