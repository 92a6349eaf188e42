/* Reads one HTTP message: a request in the agent, a response in its clients. Hides which parser is installed. */
#ifndef SELKIE_AGENT_HTTP_PARSER_H
#define SELKIE_AGENT_HTTP_PARSER_H

#include <stdbool.h>
#include <stddef.h>

enum http_kind { HTTP_IS_REQUEST, HTTP_IS_RESPONSE };

/* The headers whose values are kept. */
enum http_field {
    HTTP_HOST,
    HTTP_AUTHORIZATION,
    HTTP_CONTENT_LENGTH,
    HTTP_LAST_EVENT_ID,
    HTTP_ORIGIN,
    HTTP_SEC_FETCH_SITE,
    HTTP_USER_AGENT,
    HTTP_WARNING,
    HTTP_X_CONSUL_TOKEN,
    HTTP_X_REQUESTED_WITH,
    HTTP_FIELD_COUNT
};

enum http_progress {
    HTTP_INCOMPLETE, /* more bytes are expected */
    HTTP_COMPLETE,   /* further bytes are ignored */
    HTTP_REFUSED     /* http_message_refusal says why */
};

struct http_message;

/* Returns NULL if out of memory. `body_max` is the largest body in bytes. */
struct http_message *http_message_new(enum http_kind kind, size_t body_max);
void http_message_free(struct http_message *message); /* NULL is fine */

/* A request whose target begins with this static text may have a target of 60 KiB instead of 8, and a body of 128 KiB.
 * NULL allows that for none. */
void http_message_allow_long(struct http_message *message, const char *prefix);

/* Parses the next bytes. */
enum http_progress http_message_read(struct http_message *message, const char *bytes, size_t size);

/* Returns the HTTP status for a refused request, and writes the reason, which never quotes the request. */
enum { HTTP_REASON_SIZE = 128 };
unsigned http_message_refusal(const struct http_message *message, char reason[HTTP_REASON_SIZE]);

/* The client waits for "100 Continue" before it sends the body. True at most once. */
bool http_message_wants_continue(struct http_message *message);

/* Returns true if the request has one Host header. It may also have none if it is optional, as it always is in HTTP/1.0. */
bool http_message_has_valid_host(const struct http_message *message, bool is_optional);

/* Parts of a complete message, valid until it is freed. Texts are never NULL. */
const char *http_message_method(const struct http_message *message); /* "GET" */
const char *http_message_target(const struct http_message *message); /* "/v1/members?status=alive" */
unsigned http_message_status(const struct http_message *message);    /* 0 until the headers are complete */
const char *http_message_field(const struct http_message *message, enum http_field field); /* the first 511 bytes */
const char *http_message_body(const struct http_message *message, size_t *size);           /* followed by a NUL */

#endif
