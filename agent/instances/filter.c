/* Filters and selects instances that are described in the JSON of the API, where each instance is a `service` object. A
 * selector is what a user types to choose instances: NAME, NAME:PORT, NAME:HOST:PORT, or id=ID, which sets `given`. */
#define _GNU_SOURCE /* FNM_CASEFOLD */
#include "agent/instances/filter.h"

#include "cli/json.h"
#include "cli/suggestion.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static const char *const state_names[FILTER_STATE_COUNT + 1] = {"passing",  "failing", "draining",
                                                                "starting", "lost",    NULL};

bool service_filter_add_state(struct service_filter *filter, const char *state, struct error *error) {
    for (size_t i = 0; i < FILTER_STATE_COUNT; i++) {
        if (strcmp(state_names[i], state) == 0) {
            filter->wants_state[i] = true;
            filter->filters_by_state = true;
            return true;
        }
    }
    return suggestion_refuse("state", state, state_names, error);
}

bool service_filter_wants_only_lost(const struct service_filter *filter) {
    for (size_t i = 0; i < FILTER_STATE_COUNT; i++) {
        if (filter->wants_state[i] && strcmp(state_names[i], "lost") != 0) {
            return false;
        }
    }
    return filter->filters_by_state;
}

const char *service_shown_state(const json_t *service) {
    const char *state = json_text_of(service, "state");
    /* "state" has no value for a starting instance, which counts as failing there. */
    if (strcmp(state, "failing") == 0 && strcmp(json_text_of(service, "health"), "starting") == 0) {
        return "starting";
    }
    return state;
}

/* Returns true if the filter asks for no state, or for one that the instance has. A starting instance matches two
 * states: its field "state" says "failing", and it is shown to people as "starting". For any other instance, the field
 * and the shown state are the same. */
bool service_filter_matches_state(const struct service_filter *filter, const char *state, const char *shown_state) {
    if (!filter->filters_by_state) {
        return true;
    }
    for (size_t i = 0; i < FILTER_STATE_COUNT; i++) {
        if (!filter->wants_state[i]) {
            continue;
        }
        if (strcmp(state, state_names[i]) == 0 || strcmp(shown_state, state_names[i]) == 0) {
            return true;
        }
    }
    return false;
}

bool service_filter_matches_name(const struct service_filter *filter, const char *service) {
    return filter->name == NULL || fnmatch(filter->name, service, FNM_CASEFOLD) == 0;
}

bool service_filter_matches_member(const struct service_filter *filter, const char *member) {
    return filter->member == NULL || fnmatch(filter->member, member, 0) == 0;
}

bool service_filter_matches(const struct service_filter *filter, const json_t *service) {
    return service_filter_matches_state(filter, json_text_of(service, "state"), service_shown_state(service)) &&
           service_filter_matches_name(filter, json_text_of(service, "name")) &&
           service_filter_matches_member(filter, json_text_of(service, "member"));
}

/* ---- Selecting ---- */

/* Returns true if the selector is exactly the ID of the instance: a given ID, or the endpoint that is its default
 * ID. */
static bool has_id(const json_t *service, const struct instance_id *selector) {
    struct instance_id id;
    struct error ignored;
    if (selector->given[0] != '\0') {
        return strcmp(json_text_of(service, "id"), selector->given) == 0;
    }
    if (instance_id_is_name(selector)) {
        return false; /* a name selects a whole service, and is no ID */
    }
    return instance_id_read(&id, json_text_of(service, "id"), &ignored) && instance_id_equal(&id, selector);
}

/* Returns true if the instance has the selector's name, and its port and host as far as the selector has them. It
 * compares the address at which the instance is reached, so NAME:ADDRESS:PORT also works with the member's address. */
static bool has_name_and_address(const json_t *service, const struct instance_id *selector) {
    const char *name = json_text_of(service, "name");
    if (selector->given[0] != '\0') {
        return false;
    }
    if (instance_id_is_name(selector)) {
        return strcasecmp(selector->service, name) == 0;
    }
    struct instance_id id = {.service = ""};
    struct error ignored;
    snprintf(id.service, sizeof id.service, "%s", name);
    if (selkie_inet_parse(&id.address, json_text_of(service, "address"))) {
        return instance_id_selects(selector, &id);
    }
    /* The instance has a host name, or no port. */
    return instance_id_read(&id, json_text_of(service, "endpoint"), &ignored) && instance_id_selects(selector, &id);
}

/* Returns the instances that the selector chooses, as a list that the caller frees. */
json_t *service_select(const json_t *services, const struct instance_id *selector) {
    json_t *selected = json_array(), *service;
    size_t i;
    json_array_foreach(services, i, service) {
        if (has_id(service, selector)) {
            (void)json_array_clear(selected); /* an exact ID selects only this instance */
            json_append(selected, json_incref(service));
            break;
        }
        if (has_name_and_address(service, selector)) {
            json_append(selected, json_incref(service));
        }
    }
    return selected;
}

/* Sets the error for a service name or an ID that none of this member's instances has, and suggests a similar one.
 * Always returns false. */
bool service_refuse_unknown(const json_t *own_instances, const char *name_or_id, struct error *error) {
    struct suggestion suggestion = suggestion_for(name_or_id);
    bool is_name = strchr(name_or_id, ':') == NULL;
    const json_t *service;
    size_t i;
    json_array_foreach(own_instances, i, service) {
        suggestion_add(&suggestion, json_string_value(json_object_get(service, is_name ? "name" : "id")));
    }
    error_set(error, "this member has no %s \"%s\"", is_name ? "service" : "instance", name_or_id);
    return suggestion_complete(&suggestion, "", "`selkie services` lists the services of all members", error);
}
