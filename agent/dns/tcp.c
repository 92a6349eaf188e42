#include "agent/dns/tcp.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* At the connection limit, the longest-idle connection is evicted, so nobody can lock others out by holding connections
 * open. */
enum {
    CONNECTIONS_MAX = 100,
    PER_CLIENT_MAX = 20, /* unless it is on this machine */
    PREFIX_SIZE = 2,     /* the length prefix of a message */
    SILENCE_MS = 10000   /* a client is disconnected if it sends no query, or reads no response, for this long */
};

struct dns_connection {
    struct dns_tcp *tcp;
    struct list_link link;
    uv_tcp_t stream;
    uv_timer_t silence;
    uv_write_t write;
    uint8_t *answer; /* the response being written; NULL: none */
    struct dns_client client;
    size_t size; /* of the buffered input */
    uint8_t bytes[PREFIX_SIZE + DNS_QUESTION_MAX];
};

/* ---- Closing ---- */

/* A closing connection is not on the list. */
static bool is_closing(const struct dns_connection *connection) {
    return uv_is_closing((const uv_handle_t *)&connection->stream) != 0;
}

static void on_timer_closed(uv_handle_t *timer) {
    struct dns_connection *connection = timer->data;
    free(connection->answer);
    free(connection);
}

static void on_stream_closed(uv_handle_t *stream) {
    struct dns_connection *connection = stream->data;
    uv_close((uv_handle_t *)&connection->silence, on_timer_closed);
}

static void disconnect(struct dns_connection *connection) {
    if (!is_closing(connection)) {
        list_remove(&connection->tcp->connections, &connection->link);
        uv_close((uv_handle_t *)&connection->stream, on_stream_closed);
    }
}

static void on_silence(uv_timer_t *timer) {
    disconnect(timer->data);
}

/* Evicts the longest-idle connection if this client, or the server as a whole, has too many. The newcomer is first
 * on the list. */
static void make_room(struct dns_tcp *tcp, const struct dns_connection *newcomer) {
    struct dns_connection *last = NULL, *last_of_client = NULL;
    unsigned count = 0, count_of_client = 0;
    LIST_EACH (connection, &tcp->connections, struct dns_connection, link) {
        last = connection;
        count++;
        if (memcmp(connection->client.from.ip, newcomer->client.from.ip, sizeof newcomer->client.from.ip) == 0) {
            last_of_client = connection;
            count_of_client++;
        }
    }
    if (count_of_client > PER_CLIENT_MAX && !newcomer->client.is_local) {
        tcp->dropped++;
        disconnect(last_of_client);
    } else if (count > CONNECTIONS_MAX) {
        tcp->dropped++;
        disconnect(last);
    }
}

/* ---- Queries ---- */

static void on_bytes(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer);

static void provide_buffer(uv_handle_t *stream, size_t size, uv_buf_t *buffer) {
    struct dns_connection *connection = stream->data;
    (void)size;
    *buffer = uv_buf_init((char *)connection->bytes + connection->size,
                          (unsigned)(sizeof connection->bytes - connection->size));
}

/* Returns the size of the first message with its prefix; 0: it is not complete. */
static size_t first_message(const struct dns_connection *connection) {
    const uint8_t *bytes = connection->bytes;
    size_t size = connection->size < PREFIX_SIZE ? PREFIX_SIZE : PREFIX_SIZE + ((size_t)bytes[0] << 8 | bytes[1]);
    return connection->size >= size ? size : 0;
}

static void on_written(uv_write_t *write, int status);

/* Returns false if there is no memory. */
static bool write_answer(struct dns_connection *connection, const struct dns_reply *reply) {
    size_t size = PREFIX_SIZE + reply->size;
    uint8_t *answer = connection->answer = malloc(size);
    if (answer == NULL) {
        return false;
    }
    answer[0] = (uint8_t)(reply->size >> 8);
    answer[1] = (uint8_t)reply->size;
    memcpy(answer + PREFIX_SIZE, reply->bytes, reply->size);
    uv_buf_t part = uv_buf_init((char *)answer, (unsigned)size);
    connection->write.data = connection;
    return uv_write(&connection->write, (uv_stream_t *)&connection->stream, &part, 1, on_written) == 0;
}

/* Returns false if the message is too long for a query, or on a system error. */
static bool read_on(struct dns_connection *connection) {
    int failed = uv_read_start((uv_stream_t *)&connection->stream, provide_buffer, on_bytes);
    return connection->size < sizeof connection->bytes && (failed == 0 || failed == UV_EALREADY);
}

/* Answers the first buffered query, and stops reading until the response is written. This backpressure bounds the
 * memory of a client that pipelines without end, and gives other clients their turn. */
static void proceed(struct dns_connection *connection) {
    const struct dns_tcp *tcp = connection->tcp;
    size_t size = first_message(connection);
    if (size == 0) {
        if (!read_on(connection)) {
            disconnect(connection);
        }
        return;
    }
    (void)uv_read_stop((uv_stream_t *)&connection->stream);
    const struct dns_reply *reply =
        tcp->asked(tcp->context, &connection->client, connection->bytes + PREFIX_SIZE, size - PREFIX_SIZE);
    connection->size -= size;
    memmove(connection->bytes, connection->bytes + size, connection->size);
    list_remove(&connection->tcp->connections, &connection->link);
    list_prepend(&connection->tcp->connections, &connection->link);
    (void)uv_timer_again(&connection->silence);
    if (reply->size == 0 || !write_answer(connection, reply)) {
        disconnect(connection);
    }
}

/* libuv also reports a write that succeeded before the connection was closed, with status 0. Proceeding would then put
 * the connection back on the list just before it is freed. */
static void on_written(uv_write_t *write, int status) {
    struct dns_connection *connection = write->data;
    free(connection->answer);
    connection->answer = NULL;
    if (is_closing(connection)) {
        return;
    }
    if (status != 0) {
        disconnect(connection);
    } else {
        proceed(connection);
    }
}

static void on_bytes(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer) {
    struct dns_connection *connection = stream->data;
    (void)buffer;
    if (size < 0) {
        disconnect(connection);
    } else if (size > 0) {
        connection->size += (size_t)size;
        proceed(connection);
    }
}

/* ---- Opening ---- */

static bool read_addresses(struct dns_connection *connection) {
    struct sockaddr_storage from, at;
    int from_size = sizeof from, at_size = sizeof at;
    return uv_tcp_getpeername(&connection->stream, (struct sockaddr *)&from, &from_size) == 0 &&
           uv_tcp_getsockname(&connection->stream, (struct sockaddr *)&at, &at_size) == 0 &&
           selkie_inet_from_sockaddr(&connection->client.from, (const struct sockaddr *)&from, (socklen_t)from_size) &&
           selkie_inet_from_sockaddr(&connection->client.at, (const struct sockaddr *)&at, (socklen_t)at_size);
}

void dns_tcp_serve(struct dns_tcp *tcp, int socket) {
    struct dns_connection *connection = calloc(1, sizeof *connection);
    if (connection == NULL) {
        close(socket);
        return;
    }
    connection->tcp = tcp;
    (void)uv_tcp_init(tcp->loop, &connection->stream);
    (void)uv_timer_init(tcp->loop, &connection->silence);
    connection->stream.data = connection->silence.data = connection;
    list_prepend(&tcp->connections, &connection->link);
    if (uv_tcp_open(&connection->stream, socket) != 0) {
        close(socket);
        disconnect(connection);
        return;
    }
    if (!read_addresses(connection)) {
        disconnect(connection);
        return;
    }
    (void)uv_tcp_nodelay(&connection->stream, 1); /* or a second pipelined response waits for a delayed ack */
    connection->client.uses_tcp = true;
    connection->client.is_local = dns_is_local(&connection->client.from, &connection->client.at);
    make_room(tcp, connection);
    (void)uv_timer_start(&connection->silence, on_silence, SILENCE_MS, SILENCE_MS);
    proceed(connection);
}

void dns_tcp_stop(struct dns_tcp *tcp) {
    LIST_EACH_SAFE (connection, &tcp->connections, struct dns_connection, link) {
        disconnect(connection);
    }
}
