/* The configured health checks: `web=curl -fsS localhost:8080/health`, or `web:8081=tcp` for some instances. */
#ifndef SELKIE_AGENT_CHECKS_CHECK_LIST_H
#define SELKIE_AGENT_CHECKS_CHECK_LIST_H

#include "agent/base/text_list.h"
#include "agent/instances/instance.h"
#include "base/hash_table.h"

/* The values of --check. All zeros is an empty list. */
struct check_list {
    struct text_list lines;
    struct hash_table by_selector; /* what stands before the = */
};

/* Leaves an empty list. */
void check_list_free(struct check_list *list);

/* Validates and appends a check. An instance can have several checks. */
bool check_list_add(struct check_list *list, const char *text, struct error *error);

/* Returns the target of a check: the text after `SERVICE=`. */
const char *check_target(const char *text);

/* Iterates over the checks of an instance, in their order. Pass NULL as `last` to start. Returns NULL at the end. */
const char *check_list_next(const struct check_list *list, const struct instance_id *instance, const char *last);

#endif
