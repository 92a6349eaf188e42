/* The configured health checks: `web=curl -fsS localhost:8080/health`. */
#ifndef SELKIE_AGENT_CHECKS_CHECK_LIST_H
#define SELKIE_AGENT_CHECKS_CHECK_LIST_H

#include "cli/error.h"

enum { CHECKS_SIZE = 32768 };

/* The values of --check, as a text list (base/text_list.h). */
struct check_list {
    char texts[CHECKS_SIZE];
};

/* Validates and appends a check. A service can have several checks. */
bool check_list_add(struct check_list *list, const char *text, struct error *error);

/* Returns the target of a check: the text after `SERVICE=`. */
const char *check_target(const char *text);

/* Returns true if the check is for this service. Names are case-insensitive. */
bool check_is_for(const char *text, const char *service);

/* Returns true if this service has a check. */
bool check_list_has(const struct check_list *list, const char *service);

#endif
