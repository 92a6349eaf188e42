/* A connection of the server. Internal to this directory. */
#ifndef SELKIE_AGENT_HTTP_CONNECTION_H
#define SELKIE_AGENT_HTTP_CONNECTION_H

#include "agent/http/head.h"
#include "agent/http/server.h"

/* What a connection waits for. */
enum phase {
    PHASE_REQUEST,
    PHASE_HANDLER, /* the handler has the request, or is streaming */
    PHASE_WRITTEN, /* the whole response is queued */
    PHASE_OVER     /* the response is sent, and the client should close the connection */
};

struct http_connection {
    struct http_request request; /* must be first: a request pointer is cast to its connection */
    struct http_server *server;
    struct list_link link;
    struct http_message *message;
    char *target; /* of the request, in parts */
    union {
        uv_stream_t stream;
        uv_pipe_t pipe;
        uv_tcp_t tcp;
    } client;
    uv_timer_t timer;
    uv_write_t write;
    uv_shutdown_t shutdown;
    char head[HTTP_HEAD_SIZE];
    char *body;
    struct http_body blocks;        /* instead of `body`: what is left to send, from the block that is being written */
    uv_buf_t borrowed;              /* instead of `body`: what is left after the part that is being written */
    void (*release)(void *context); /* of the borrowed body */
    void *release_context;
    struct http_turn turn; /* waits to call the handler, or `drained` */
    enum phase phase;
    unsigned open_handles;
    bool is_closing;
    bool has_reached_handler;
    bool is_half_closed; /* the client sends no more, and may still read */
    bool is_long_poll;
    bool holds_slot;                /* counts towards the server's limit */
    void (*ended)(void *context);   /* set during a stream or a long poll; otherwise NULL */
    void (*drained)(void *context); /* set if the client paces the stream */
    void *ended_context;
    void (*gone)(void *context); /* see http_watch_client */
    void *gone_context;
    size_t unread_max;
    unsigned lines; /* writes in progress */
    bool has_last_line;
    uint64_t written;       /* bytes that were given to libuv */
    int64_t delivered;      /* count_delivered at the last look */
    uint64_t idle_since_ms; /* the start of the phase, or when the client was last seen to read */
    uint64_t deadline_ms;   /* for reading the response */
    int64_t credited;       /* bytes that have postponed that deadline */
};

bool http_connection_has_unread_lines(const struct http_connection *connection);
void http_connection_mark_active(struct http_connection *connection);
void http_connection_start_polling(struct http_connection *connection);
void http_connection_limit_response_time(struct http_connection *connection);
void http_connection_leave_lines(struct http_connection *connection);
void http_connection_finish(struct http_connection *connection, int status);
void http_connection_close(struct http_connection *connection);

#endif
