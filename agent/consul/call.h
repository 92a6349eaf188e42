/* A request to the Consul-compatible API (docs/consul-api.md), as the handler of a route sees it.
 *
 * The table in routes.c lists the routes. Before it calls a handler, it has checked the method and the access, and has
 * refused `dc`, `ns`, `partition`, `peer`, an unsupported `filter`, an escaped NUL, and for kv/ also `cas`, `acquire`,
 * `release` and `flags`. */
#ifndef SELKIE_AGENT_CONSUL_CALL_H
#define SELKIE_AGENT_CONSUL_CALL_H

#include "agent/consul/consul.h"
#include "agent/consul/parameters.h"
#include "agent/settings/consul.h"
#include "cli/error.h"

/* Valid until the handler returns. A handler that responds later keeps `request`. */
struct consul_call {
    struct consul *consul;
    struct http_request *request; /* NULL in the steps of a read, which serve several requests */
    const char *route;            /* "kv/" */
    char *path;                   /* decoded, after "/v1/": "kv/app/color" */
    const char *name; /* the part after the route: "app/color". Access was checked for exactly this key or prefix */
    struct consul_parameters parameters;
};

/* Copies the texts. `route` is static. The path is the route followed by the name. */
void consul_call_init(struct consul_call *call, struct consul *consul, const char *route, const char *name,
                      const char *query);
void consul_call_free(struct consul_call *call);

/* Returns the first value of a parameter, which is "" for "?recurse", or NULL if it is absent. */
const char *consul_parameter(const struct consul_call *call, const char *name);

/* Returns true if the parameter is present, unless its value is 0 or false. */
bool consul_flag(const struct consul_call *call, const char *name);

/* Parses a duration in Go's syntax, such as "10m0s", "1.5s" or "0". Refuses negative ones, and those over 290 years. */
bool consul_parse_duration(const char *text, uint64_t *us);

/* Responds with status 200 and a copy of this JSON text, such as "true" or "". */
void consul_respond(struct http_request *request, const char *json);

/* Responds with an error in plain text, which clients print. */
void consul_fail(struct http_request *request, unsigned status, const char *message);

/* The same for a feature that selkie lacks. The message names the reason and the alternative. Clients retry silently, so
 * the first refusal of each `kind` is logged, with the message. The number of kinds must be bounded. */
void consul_refuse(const struct consul_call *call, unsigned status, const char *kind, const char *message);

#endif
