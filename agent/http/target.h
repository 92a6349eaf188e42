/* The target of an HTTP request: "/v1/members?status=failed&tag=role%3Dweb". */
#ifndef SELKIE_AGENT_HTTP_TARGET_H
#define SELKIE_AGENT_HTTP_TARGET_H

#include <stdbool.h>

/* Splits the target in place. The path is decoded; the query is not, and is "" if there is none. The host in a target
 * such as "http://agent/v1/members" is ignored. */
void http_target_split(char *target, const char **path, const char **query);

/* Takes the next parameter from a query, and decodes it in place. Returns false at the end. */
bool http_target_next(char **query, const char **name, const char **value);

/* Appends a parameter to an allocated target, which may be reallocated: "/v1/owners?key=user%3A42". */
char *http_target_add(char *target, const char *name, const char *value);

#endif
