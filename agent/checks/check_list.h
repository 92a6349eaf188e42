/* The configured health checks: `web=curl -fsS localhost:8080/health`, or `web:8081=tcp` for some instances. */
#ifndef SELKIE_AGENT_CHECKS_CHECK_LIST_H
#define SELKIE_AGENT_CHECKS_CHECK_LIST_H

#include "agent/instances/instance.h"

enum { CHECKS_SIZE = 32768 };

/* The values of --check, as a text list (base/text_list.h). */
struct check_list {
    char texts[CHECKS_SIZE];
};

/* Validates and appends a check. An instance can have several checks. */
bool check_list_add(struct check_list *list, const char *text, struct error *error);

/* Returns the target of a check: the text after `SERVICE=`. */
const char *check_target(const char *text);

/* Returns true if the check applies to this instance: the instance has the name, and any port and address, that stand
 * before the =. */
bool check_is_for(const char *text, const struct instance_id *instance);

/* Iterates over the checks of an instance. Pass NULL as `last` to start. Returns NULL at the end. */
const char *check_list_next(const struct check_list *list, const struct instance_id *instance, const char *last);

#endif
