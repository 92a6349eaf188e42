/* Filters and selects instances in the JSON format of docs/openapi.yaml, for the agent and its clients. */
#ifndef SELKIE_AGENT_INSTANCES_FILTER_H
#define SELKIE_AGENT_INSTANCES_FILTER_H

#include "agent/instances/instance.h"

#include <jansson.h>

enum { FILTER_STATE_COUNT = 5 };

/* Names can contain * and ?. NULL: any. */
struct service_filter {
    const char *name, *member;
    bool wants_state[FILTER_STATE_COUNT], filters_by_state;
    bool is_only_self; /* only the agent applies this, before it describes the instances of a member */
};

bool service_filter_add_state(struct service_filter *filter, const char *state, struct error *error);

/* Returns true if no instance of a live member can match. */
bool service_filter_wants_only_lost(const struct service_filter *filter);

/* A starting instance matches both "starting" and "failing". */
bool service_filter_matches(const struct service_filter *filter, const json_t *service);

/* Parts of that test, which need no description of the instance. */
bool service_filter_matches_state(const struct service_filter *filter, const char *state, const char *shown_state);
bool service_filter_matches_name(const struct service_filter *filter, const char *service);
bool service_filter_matches_member(const struct service_filter *filter, const char *member);

/* Returns the state as people see it: "passing", "starting", "failing" or "draining". */
const char *service_shown_state(const json_t *service);

/* Returns those instances of one member that the selector chooses, as a list that the caller frees. A name chooses all
 * instances of a service. NAME:PORT chooses the instance at the member's address, or if there is none, all instances
 * with that port. id=ID chooses one instance. */
json_t *service_select(const json_t *services, const struct instance_id *selector);

/* Explains that `name_or_id` selects none of this member's instances, and returns false. */
bool service_refuse_unknown(const json_t *own_instances, const char *name_or_id, struct error *error);

#endif
