/* What a client socket may do with the routes that the table in api.c opens to it. */
#ifndef SELKIE_AGENT_API_CLIENTS_H
#define SELKIE_AGENT_API_CLIENTS_H

#include "agent/api/audit.h"
#include "agent/definitions/definition.h"

/* The clients_admit functions admit all requests on the control socket. If one returns false, it has responded. */

/* Also makes the socket the owner of the definition. */
bool clients_admit_registration(struct http_request *request, struct definition *definition);

/* `instance` is the text that the client sent. Whoever may drain an instance may also report its checks. */
bool clients_admit_drain(struct http_request *request, const char *instance);
bool clients_admit_deregistration(struct http_request *request, const char *instance);

/* `body` is that of POST /v1/query. */
bool clients_admit_query(struct http_request *request, const json_t *body);

/* Logs a change of an instance with its user, and counts it towards the rate limit of a client socket. */
void clients_record_change(struct agent *agent, struct requester requester, const char *instance);

#endif
