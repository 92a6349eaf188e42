#include "agent/http/server.h"

#include "agent/http/connection.h"

enum {
    CONNECTIONS_MAX = 64, /* a further client takes the slot of an idle connection, or waits */
    RETRY_MS = 20
};

/* Returns NULL if no connection is idle. */
static struct http_connection *find_longest_idle(const struct http_server *server) {
    struct http_connection *found = NULL;
    uint64_t longest_ms = 0;
    for (struct http_connection *other = server->connections; other != NULL; other = http_connection_next(other)) {
        uint64_t idle_ms = http_connection_idle_ms(other);
        if (idle_ms > 0 && idle_ms >= longest_ms) {
            found = other;
            longest_ms = idle_ms;
        }
    }
    return found;
}

static void on_client(void *context, int client) {
    struct http_server *server = context;
    struct http_connection *idle = server->count >= CONNECTIONS_MAX ? find_longest_idle(server) : NULL;
    if (idle != NULL) {
        http_connection_evict(idle);
    }
    http_connection_open(server, client);
    http_server_accept(server);
}

static void on_accept_error(void *context, int error) {
    const struct http_server *server = context;
    server->on_error(server->context, error);
}

static void on_retry(uv_timer_t *timer) {
    http_server_accept(timer->data);
}

void http_server_accept(struct http_server *server) {
    bool has_slot = server->count < CONNECTIONS_MAX || find_longest_idle(server) != NULL;
    acceptor_open(&server->clients, has_slot);
    if (!has_slot && !server->has_stopped) {
        (void)uv_timer_start(&server->retry, on_retry, RETRY_MS, 0);
    }
}

int http_server_start(struct http_server *server, uv_loop_t *loop, int socket) {
    server->loop = loop;
    server->clients = (struct acceptor){.accepted = on_client, .on_error = on_accept_error, .context = server};
    int error = acceptor_start(&server->clients, loop, socket);
    if (error == 0) {
        (void)uv_timer_init(loop, &server->retry);
        (void)uv_idle_init(loop, &server->next_slice);
        http_turns_init(&server->turns, loop);
        server->retry.data = server->next_slice.data = server;
    }
    return error;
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
    uv_close((uv_handle_t *)&server->retry, NULL);
    if (server->productions == NULL) { /* otherwise slices.c closes it, when it has refused them all */
        uv_close((uv_handle_t *)&server->next_slice, NULL);
    }
    for_each_connection(server, http_connection_stop);
    http_turns_stop(&server->turns);
}
