/* Helpers of the route handlers: parsing a body, and responding. */
#ifndef SELKIE_AGENT_API_RESPOND_H
#define SELKIE_AGENT_API_RESPOND_H

#include "agent/http/server.h"
#include "cli/json.h"

/* Sends the object, and frees it. */
void respond(struct http_request *request, unsigned status, json_t *object);
void respond_error(struct http_request *request, unsigned status, const char *message);

/* Returns the HTTP status for an error of the node: 503 if the request can be retried, otherwise 400. */
unsigned status_of(int node_error);

/* Parses the body as a JSON object with only the given fields. The list ends with NULL; a NULL list allows any field.
 * On error, it sends an error response and returns NULL. */
json_t *read_object(struct http_request *request, const char *const *fields);

#endif
