/* What the requests of the API have in common: reading a body, and answering. */
#ifndef SELKIE_AGENT_API_RESPOND_H
#define SELKIE_AGENT_API_RESPOND_H

#include "agent/http/server.h"
#include "cli/json.h"

/* Send the object, and free it. */
void respond(struct http_request *request, unsigned status, json_t *object);
void respond_error(struct http_request *request, unsigned status, const char *message);

/* The status for an error of the node: 503 if the request can be repeated, otherwise 400. */
unsigned status_of(int node_error);

/* Read the body. Returns NULL after it answered that this is not a JSON object, or has other fields than these. The list
 * ends with NULL; NULL instead of it: any fields. */
json_t *read_object(struct http_request *request, const char *const *fields);

#endif
