/* The target of an HTTP request: "/v1/members?status=failed&tag=role%3Dweb". */
#ifndef SELKIE_AGENT_HTTP_TARGET_H
#define SELKIE_AGENT_HTTP_TARGET_H

#include <stdbool.h>

/* Split the target in place. The path is decoded, the query is not; "": there is none. The host of a target such as
 * "http://agent/v1/members" does not matter. */
void http_target_split(char *target, const char **path, const char **query);

/* Take the next parameter from a query, and decode it in place. Returns false if there are no more. */
bool http_target_next(char **query, const char **name, const char **value);

/* Append a parameter to a target, which is in allocated memory and may move: "/v1/owners?key=user%3A42". */
char *http_target_add(char *target, const char *name, const char *value);

#endif
