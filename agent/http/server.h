/* Answers HTTP requests, in the loop of the agent: on its control socket, and over TCP for --http. Each connection has
 * one request. */
#ifndef SELKIE_AGENT_HTTP_SERVER_H
#define SELKIE_AGENT_HTTP_SERVER_H

#include "agent/http/acceptor.h"

#include <stddef.h>

/* Valid until http_respond. */
struct http_request {
    const char *method; /* "GET" */
    const char *path;   /* "/v1/members" */
    const char *query;  /* "status=alive"; "": none */
    const char *body;
    size_t body_size;
    bool is_tcp;                                      /* it came through TCP, and not through a Unix socket */
    const char *host, *authorization, *last_event_id; /* fields of the head; "": there is none */
    const char *allow;  /* for a response with status 405: the methods that are possible, a static text */
    const char *fields; /* more fields for the head of the response, each with "\r\n": a static text, or NULL */
};

/* Called for each request. It calls http_respond once, now or later. */
typedef void http_handler(void *context, struct http_request *request);

/* Called if a client has to wait because of an error of libuv, such as UV_EMFILE: at most once a second. */
typedef void http_complaint(void *context, int error);

struct http_connection;

struct http_server {
    http_handler *handler;
    http_complaint *complain;
    void *context;
    bool is_tcp; /* otherwise it is a Unix socket */
    /* The rest is the server's own. */
    uv_loop_t *loop;
    struct acceptor clients;
    struct http_connection *connections;
    unsigned count; /* of those that take a place: a response with lines does not */
    bool has_stopped;
};

/* Serve a socket that listens. The server takes it over, and stays in place until the loop ends. Returns 0 or an
 * error of libuv. */
int http_server_start(struct http_server *server, uv_loop_t *loop, int socket);

/* Disconnect the clients that have a stream, or still wait for their response. Their handlers see them go like any
 * other client. */
void http_server_abort_pending(struct http_server *server);

/* Take no more requests. Those that came get their responses. */
void http_server_stop(struct http_server *server);

/* Respond and forget the request, also if nobody waits for the response any more. `body`: from malloc, which this
 * frees. */
void http_respond(struct http_request *request, unsigned status, const char *type, char *body, size_t size);

/* The same with an error that says this. It takes little memory. */
void http_refuse(struct http_request *request, unsigned status, const char *reason);

/* ---- Responses with lines, which may come over a long time ----
 *
 * The caller limits how many there are at a time. */

/* Begin with this text, whole lines of any size; "": none yet. `type` is that of the response: "application/x-ndjson".
 * `ended` is called once, when the client has gone or has all lines, or when the server stops; then the request is
 * gone. After http_end_lines it is not called. */
void http_begin_lines(struct http_request *request, const char *type, const char *text, void (*ended)(void *context),
                      void *context);

/* Send a line, and a line end. It may call `ended`. Returns false if the client has too much to read already. */
bool http_send_line(struct http_request *request, const char *line);

/* Send a last line in any case; NULL: none. The client can take its time to read, and then `ended` is called. */
void http_send_last_line(struct http_request *request, const char *line);

/* That was all, and the request is gone. */
void http_end_lines(struct http_request *request);

#endif
