/* The IDs of checks that their definition gives none. */
#ifndef SELKIE_AGENT_CHECKS_CHECK_ID_H
#define SELKIE_AGENT_CHECKS_CHECK_ID_H

#include "cli/json.h"

/* Returns "service:ID" if *number is SIZE_MAX. Otherwise advances *number, and returns "service:ID:NUMBER". It skips
 * the IDs that the list of named checks has. The caller frees the result. */
char *check_id_make(const char *instance_id, const json_t *named, size_t *number);

#endif
