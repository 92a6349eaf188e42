#include "agent/http/server.h"

#include "agent/http/connection.h"

enum { CONNECTIONS_MAX = 64 /* further clients wait for a free slot */ };

static void on_client(void *context, int client) {
    struct http_server *server = context;
    http_connection_open(server, client);
    http_server_accept(server);
}

static void on_accept_error(void *context, int error) {
    const struct http_server *server = context;
    server->on_error(server->context, error);
}

void http_server_accept(struct http_server *server) {
    acceptor_open(&server->clients, server->count < CONNECTIONS_MAX);
}

int http_server_start(struct http_server *server, uv_loop_t *loop, int socket) {
    server->loop = loop;
    server->clients = (struct acceptor){.accepted = on_client, .on_error = on_accept_error, .context = server};
    return acceptor_start(&server->clients, loop, socket);
}

/* `action` may free the connection. */
static void for_each_connection(struct http_server *server, void (*action)(struct http_connection *connection)) {
    struct http_connection *next;
    for (struct http_connection *connection = server->connections; connection != NULL; connection = next) {
        next = http_connection_next(connection);
        action(connection);
    }
}

void http_server_abort_pending(struct http_server *server) {
    for_each_connection(server, http_connection_abort_pending);
}

void http_server_stop(struct http_server *server) {
    server->has_stopped = true;
    acceptor_stop(&server->clients);
    for_each_connection(server, http_connection_stop);
}
