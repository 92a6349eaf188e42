/* The streaming responses of server.h. */
#define _DEFAULT_SOURCE /* TCP_KEEPINTVL */
#include "agent/http/connection.h"

#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { UNREAD_MAX = 1 << 20 /* bytes of a stream that may be queued for a client */ };

struct line {
    uv_write_t write;
    struct http_connection *connection;
    char text[];
};

/* If more lines were sent while the turn waited, their end takes another turn. */
static void call_drained(void *context) {
    struct http_connection *connection = context;
    if (connection->lines == 0 && !connection->has_last_line) {
        connection->drained(connection->ended_context);
    }
}

static void on_line_written(uv_write_t *write, int status) {
    struct line *line = write->data;
    struct http_connection *connection = line->connection;
    free(line);
    connection->lines--;
    if (status != 0) {
        http_connection_close(connection);
    } else if (connection->lines == 0 && connection->has_last_line) {
        http_connection_leave_lines(connection);
        http_connection_finish(connection, 0);
    } else if (connection->lines == 0 && connection->ended != NULL && connection->drained != NULL) {
        http_turns_take(&connection->server->turns, &connection->turn, call_drained, connection);
    }
}

/* Gives libuv a copy of both parts, except for the bytes that are sent already. */
static void queue_rest(struct http_connection *connection, const uv_buf_t parts[2], size_t sent) {
    const size_t size = parts[0].len + parts[1].len;
    struct line *line = malloc(sizeof *line + size);
    if (line == NULL) {
        http_connection_close(connection);
        return;
    }
    memcpy(line->text, parts[0].base, parts[0].len);
    memcpy(line->text + parts[0].len, parts[1].base, parts[1].len);
    line->write.data = line;
    line->connection = connection;
    const uv_buf_t rest = uv_buf_init(line->text + sent, (unsigned)(size - sent));
    connection->lines++;
    if (uv_write(&line->write, &connection->client.stream, &rest, 1, on_line_written) != 0) {
        connection->lines--;
        free(line);
        http_connection_close(connection);
    }
}

/* Most lines fit into the socket immediately. uv_write would cost them a copy and a second system call. The last line
 * needs it for its callback, which ends the stream. */
static void write_bytes(struct http_connection *connection, const char *text, size_t length, const char *end) {
    if (connection->is_closing) {
        http_connection_close(connection);
        return;
    }
    const uv_buf_t parts[] = {uv_buf_init((char *)text, (unsigned)length),
                              uv_buf_init((char *)end, (unsigned)strlen(end))};
    const size_t size = parts[0].len + parts[1].len;
    const unsigned count = parts[1].len > 0 ? 2 : 1; /* write is cheaper than writev */
    const bool was_idle = !http_connection_has_unread_lines(connection);
    const int result = connection->has_last_line ? 0 : uv_try_write(&connection->client.stream, parts, count);
    const size_t sent = result > 0 ? (size_t)result : 0; /* uv_write reports an error again */
    connection->written += size;
    if (was_idle && (sent < size || connection->server->is_tcp)) {
        http_connection_mark_active(connection);
        http_connection_start_polling(connection);
    }
    if (sent < size) {
        queue_rest(connection, parts, sent);
    } else if (connection->drained != NULL) {
        /* The changes until then go into one write. */
        http_turns_queue(&connection->server->turns, &connection->turn, call_drained, connection);
    }
}

static void write_line(struct http_connection *connection, const char *text, const char *end) {
    write_bytes(connection, text, strlen(text), end);
}

/* A quiet stream would never notice that its client's machine has vanished, and would keep its slot for ever. A client
 * that is only cut off misses the reset, so the probes go on for as long as the kernel retransmits an ordinary close. */
static void enable_keepalive(struct http_connection *connection) {
    static const int idle_s = 30, interval_s = 10, probe_count = 12;
    int file;
    if (uv_tcp_keepalive(&connection->client.tcp, 1, (unsigned)idle_s) == 0 &&
        uv_fileno((const uv_handle_t *)&connection->client.stream, &file) == 0) {
        (void)setsockopt(file, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
        (void)setsockopt(file, IPPROTO_TCP, TCP_KEEPCNT, &probe_count, sizeof probe_count);
    }
}

void http_begin_lines(struct http_request *request, const char *type, const char *text, void (*ended)(void *context),
                      void *context) {
    struct http_connection *connection = (struct http_connection *)(void *)request;
    char head[HTTP_HEAD_SIZE];
    size_t length = http_head_begin(head, 200);
    /* Without X-Accel-Buffering, nginx holds lines back until its buffer is full. */
    snprintf(head + length, sizeof head - length, "%sX-Accel-Buffering: no\r\nContent-Type: %s\r\n\r\n",
             request->fields != NULL ? request->fields : "", type);
    connection->ended = ended;
    connection->ended_context = context;
    connection->unread_max = UNREAD_MAX + strlen(text);
    http_defer(request);
    if (connection->server->is_tcp) {
        enable_keepalive(connection);
    }
    write_line(connection, head, text);
}

void http_pace_lines(struct http_request *request, void (*drained)(void *context)) {
    ((struct http_connection *)(void *)request)->drained = drained;
}

void http_send_paced(struct http_request *request, const char *lines, size_t size, bool is_last) {
    struct http_connection *connection = (struct http_connection *)(void *)request;
    connection->has_last_line = is_last;
    write_bytes(connection, lines, size, "");
}

size_t http_unread_size(const struct http_request *request) {
    const struct http_connection *connection = (const struct http_connection *)(const void *)request;
    return uv_stream_get_write_queue_size(&connection->client.stream);
}

void http_queue_line(struct http_request *request, const char *line) {
    write_line((struct http_connection *)(void *)request, line, "\n");
}

bool http_send_line(struct http_request *request, const char *line) {
    const struct http_connection *connection = (struct http_connection *)(void *)request;
    if (http_unread_size(request) > connection->unread_max) {
        return false;
    }
    http_queue_line(request, line);
    return true;
}

void http_send_last_line(struct http_request *request, const char *line) {
    struct http_connection *connection = (struct http_connection *)(void *)request;
    connection->has_last_line = true;
    write_line(connection, line, "\n");
}

void http_end_lines(struct http_request *request) {
    struct http_connection *connection = (struct http_connection *)(void *)request;
    (void)http_turns_cancel(&connection->server->turns, &connection->turn);
    connection->ended = NULL;
    connection->phase = PHASE_WRITTEN;
    connection->has_last_line = true;
    if (connection->lines == 0) {
        http_connection_finish(connection, 0);
    } else {
        http_connection_limit_response_time(connection);
    }
}

void http_abort_lines(struct http_request *request) {
    http_connection_close((struct http_connection *)(void *)request);
}
