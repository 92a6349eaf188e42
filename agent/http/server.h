/* The HTTP server, which runs in the agent's loop: on Unix sockets, and over TCP for --http and --consul-api. Each connection
 * carries one request. */
#ifndef SELKIE_AGENT_HTTP_SERVER_H
#define SELKIE_AGENT_HTTP_SERVER_H

#include "agent/http/acceptor.h"
#include "agent/http/body.h"
#include "agent/http/parser.h"
#include "agent/http/turns.h"
#include "selkie/inet.h"

#include <stddef.h>
#include <sys/types.h>

#define HTTP_PLAIN_TEXT "text/plain; charset=utf-8"

/* Valid until http_respond. */
struct http_request {
    const char *method; /* "GET" */
    const char *path;   /* "/v1/members" */
    const char *query;  /* "status=alive"; "": none */
    const char *body;
    size_t body_size;
    bool has_escaped_nul; /* the path or the query has %00, which is not decoded */
    bool is_restricted;   /* it arrived over TCP or on a client socket, rather than on the control socket */
    bool has_uid;
    uid_t uid;          /* the user who connected to a Unix socket */
    const char *allow;  /* for a response with status 405: the allowed methods, a static string */
    const char *fields; /* extra response headers, each ending in "\r\n", or NULL. Copied by http_respond */
};

/* Returns the value of a header; "": it is missing. */
const char *http_request_field(const struct http_request *request, enum http_field field);

/* Gets the address of this machine that a TCP client connected to. Returns false if it is not known. */
bool http_request_local_address(const struct http_request *request, struct selkie_inet *address);

/* Called for each request. It calls http_respond once, now or later. */
typedef void http_handler(void *context, struct http_request *request);

/* Called at most once per second if a connection cannot be accepted, with a libuv error such as UV_EMFILE. */
typedef void http_accept_error_cb(void *context, int error);

/* Returns the error for a body that is too large, or NULL for the usual error, which names the limit of a request. */
typedef const char *http_excess_cb(const char *target);

struct http_server {
    http_handler *handler;
    http_excess_cb *explain_excess; /* optional */
    http_accept_error_cb *on_error;
    void *context;
    bool is_tcp;                /* otherwise it is a Unix socket */
    bool is_client_socket;      /* streams and deferred requests count towards its limit too */
    bool has_plain_errors;      /* http_refuse sends plain text instead of JSON */
    bool expects_bursts;        /* it has many more slots, and gives clients longer to send their requests */
    const char *long_prefix;    /* for http_message_allow_long */
    struct selkie_inet address; /* with is_tcp: the address that it listens on */
    uint64_t evictions;         /* connections that it closed for a late request or an unread response */
    /* The remaining fields are private. */
    uv_loop_t *loop;
    struct acceptor clients;
    struct list connections;
    unsigned count;          /* connections that count towards the limit; streaming responses do not */
    uv_timer_t retry;        /* runs while the limit is reached and no connection is idle */
    struct list productions; /* the queue of slices.h */
    uv_idle_t next_slice;    /* runs while that queue is not empty */
    struct http_turns turns;
    bool has_stopped;
};

/* An address of --http or --consul-api. It has no server if a wildcard address with the same port covers it. */
struct http_listener {
    struct selkie_inet address;
    bool has_server;
    struct http_server server;
};

/* Serves a listening socket, and takes ownership of it. The server must not move until the loop ends. Returns 0 or a
 * libuv error. */
int http_server_start(struct http_server *server, uv_loop_t *loop, int socket);

/* Disconnect the clients that have a stream, or still wait for their response. Their handlers see them go like any
 * other client. */
void http_server_abort_pending(struct http_server *server);

/* Stops accepting requests. Requests already received still get their responses. */
void http_server_stop(struct http_server *server);

/* Responds and releases the request, even if the client has gone. `body` comes from malloc, and is freed. */
void http_respond(struct http_request *request, unsigned status, const char *type, char *body, size_t size);

/* The same with a body that several responses share. `release` is called once, when this response no longer needs it. */
void http_respond_borrowed(struct http_request *request, unsigned status, const char *type, uv_buf_t body,
                           void (*release)(void *context), void *context);

/* The same with an error message. It needs little memory. */
void http_refuse(struct http_request *request, unsigned status, const char *reason);

/* The response will take seconds, so the request stops counting towards the server's limit. The caller limits how many
 * such requests there are. */
void http_defer(struct http_request *request);

/* Like http_defer, for a response that may take minutes. If the client closes its end of the connection before the
 * response, or the server aborts the request, `ended` is called, and the request is invalid from then on. Returns false
 * and does nothing if that has happened already. */
bool http_begin_long_poll(struct http_request *request, void (*ended)(void *context), void *context);

/* Returns true if the client has gone, or is a TCP client whose input has ended. Only a write would show whether that
 * client still reads, so it is served until another request needs its slot. */
bool http_client_may_be_gone(const struct http_request *request);

/* Counts the other requests for the same path that this server's handler has not finished, including streams. */
unsigned http_count_pending(const struct http_request *request);

/* ---- Streaming responses, which consist of lines ----
 *
 * The caller limits how many are open at a time. A client that leaves lines unread for 10 s is disconnected. */

/* Starts a stream with this text: whole lines of any size, or "". `type` is the content type, such as
 * "application/x-ndjson". `ended` is called once: when the client has gone or has read all lines, or when the server
 * stops. The request is invalid from then on. `ended` is not called after http_end_lines. */
void http_begin_lines(struct http_request *request, const char *type, const char *text, void (*ended)(void *context),
                      void *context);

/* Lets the client set the pace: `drained` gets the stream's context whenever all lines so far have been sent. Lines do
 * not pile up that way, so a client of the control socket may pause for as long as it likes. Call it before
 * http_begin_lines. */
void http_pace_lines(struct http_request *request, void (*drained)(void *context));

/* Sends whole lines, once after each call of `drained`. It may call `ended`. */
void http_send_paced(struct http_request *request, const char *lines, size_t size, bool is_last);

/* Sends a line and a newline. It may call `ended`. Returns false if the client has too much unread data. */
bool http_send_line(struct http_request *request, const char *line);

/* The same regardless of that limit, for a caller that has a limit of its own. */
void http_queue_line(struct http_request *request, const char *line);

/* Returns the bytes of a stream that wait for the client to read. */
size_t http_unread_size(const struct http_request *request);

/* Sends a final line regardless of the limit. `ended` is called when the client has read everything. */
void http_send_last_line(struct http_request *request, const char *line);

/* Ends the stream, and releases the request. */
void http_end_lines(struct http_request *request);

/* Closes the connection of a stream, and calls its `ended`. */
void http_abort_lines(struct http_request *request);

/* ---- For slices.c and pending.c ---- */

struct http_server *http_request_server(const struct http_request *request);

/* Returns true if the connection is closed, so that the response would be discarded. */
bool http_request_is_abandoned(const struct http_request *request);

/* Calls `gone` when the request becomes abandoned, which leaves it valid. NULL cancels that. */
void http_watch_client(struct http_request *request, void (*gone)(void *context), void *context);

/* Like http_respond with status 200. Takes ownership of the body. */
void http_respond_with_body(struct http_request *request, const char *type, struct http_body body);

#endif
