/* Filters services by name, state and member, for `selkie services` and /v1/services. */
#ifndef SELKIE_AGENT_SERVICE_FILTER_H
#define SELKIE_AGENT_SERVICE_FILTER_H

#include "cli/error.h"

#include <jansson.h>

enum { FILTER_STATE_COUNT = 3 };

/* Names can contain * and ?. NULL: any. */
struct service_filter {
    const char *name, *member;
    bool has_state[FILTER_STATE_COUNT], has_any_state;
};

bool service_filter_add_state(struct service_filter *filter, const char *state, struct error *error);

/* `service` is in the JSON format of docs/api.md. */
bool service_filter_matches(const struct service_filter *filter, const json_t *service);

#endif
