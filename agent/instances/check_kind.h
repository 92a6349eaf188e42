/* The kinds of health checks. Read a kind with a `switch` that has no `default`, or with one of these functions, so
 * that the compiler finds the places for a new kind. */
#ifndef SELKIE_AGENT_INSTANCES_CHECK_KIND_H
#define SELKIE_AGENT_INSTANCES_CHECK_KIND_H

#include <stdbool.h>

enum check_kind { CHECK_PROGRAM, CHECK_TCP, CHECK_HTTP, CHECK_GRPC, CHECK_TTL };

/* Returns the type as the APIs show it. */
const char *check_kind_name(enum check_kind kind);

/* Returns true if a client reports the status, and the agent runs nothing. */
bool check_kind_is_reported(enum check_kind kind);

/* Returns true if the check sends a request, which can have a Host header and use TLS. */
bool check_kind_sends_request(enum check_kind kind);

/* Returns true if the HTTP status of the response decides. */
bool check_kind_judges_status(enum check_kind kind);

#endif
