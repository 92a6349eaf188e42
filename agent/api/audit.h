/* Logs the Unix user behind a change or a refusal. Repeats of a line are counted, and summarized once per minute. */
#ifndef SELKIE_AGENT_API_AUDIT_H
#define SELKIE_AGENT_API_AUDIT_H

#include "agent/runtime/agent_state.h"

/* Who sent a request. It stays valid after the response. */
struct requester {
    struct client_socket *socket; /* NULL: the control socket */
    bool has_uid;
    uid_t uid;
    char route[64]; /* "POST /v1/drain" */
};

/* Returns NULL for a request on the control socket. */
struct client_socket *client_socket_of(const struct http_request *request);

struct requester requester_of(const struct http_request *request);

/* `subject` may be "". Every reader of the API can read the log, so never pass a payload, or a key or value of the
 * store. */
void audit_log(struct agent *agent, struct requester requester, const char *subject);

/* Responds with status 403, and logs that if the request came from a client socket. */
void audit_refuse(struct http_request *request, const char *message);

void audit_start(struct agent *agent);

/* Logs the pending counts. */
void audit_stop(struct agent *agent);

#endif
