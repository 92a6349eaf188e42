/* Helpers of the route handlers: parsing a body, and responding. */
#ifndef SELKIE_AGENT_HTTP_RESPOND_H
#define SELKIE_AGENT_HTTP_RESPOND_H

#include "agent/http/server.h"
#include "cli/error.h"
#include "cli/json.h"
#include "cli/json_writer.h"

/* Sends the object, and frees it. */
void respond(struct http_request *request, unsigned status, json_t *object);
void respond_error(struct http_request *request, unsigned status, const char *message);

/* The same for JSON that a writer has. Takes ownership of its bytes. */
void respond_with_text(struct http_request *request, unsigned status, struct json_writer *text);

/* For a change that is in effect, but may not be stored: responds with status 200, and adds the field "warning" unless
 * `problem` is NULL. The second is a callback for the wait until it is stored, and has no other fields. */
void respond_with_warning(struct http_request *request, json_t *object, const char *problem);
void respond_on_stored(void *request, const char *problem);

/* The items of a list that may be too long for one iteration of the loop (http/slices.h). */
struct list_source {
    /* Appends the next items, if any, to the array, with little work. Returns false at the end of the list. Anything may
     * change between two calls, so keep a cursor and no pointer into the node. */
    bool (*next)(void *context, json_t *items);
    void (*release)(void *context); /* called exactly once */
    void *context;
};

/* Like respond with status 200, after adding the list to the object as its last field. Without an object, the
 * response is the list alone. */
void respond_list(struct http_request *request, json_t *object, const char *field, struct list_source source);

/* Returns the HTTP status for an error of the node: 403 for lack of a right, 503 if a retry may succeed, or 400. */
unsigned status_of(int node_error);

/* Parses the body as a JSON object with only the given fields. The list ends with NULL; a NULL list allows any field.
 * On error, it sends an error response and returns NULL. */
json_t *read_object(struct http_request *request, const char *const *fields);

#endif
