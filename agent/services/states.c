#include "agent/services/states.h"

#include "agent/services/own_instance.h"

#include <stdio.h>

enum {
    KEY_SIZE = sizeof "operator " + INSTANCE_ID_SIZE,
    HELD_MS = 3600 * 1000 /* as long as the node remembers a drain */
};

static const char *format_key(char key[KEY_SIZE], enum instance_origin origin, const struct instance_id *id) {
    char text[INSTANCE_ID_SIZE];
    snprintf(key, KEY_SIZE, "%s %s", origin == ORIGIN_CLIENT ? "client" : "operator", instance_id_format(id, text));
    return key;
}

/* Returns the states of instances that have not returned yet, or NULL. */
static json_t *held_states(const struct agent *agent) {
    return uv_now(&agent->loop) - agent->start_ms < HELD_MS ? agent->services.held_states : NULL;
}

void states_restore(struct agent *agent, json_t *states) {
    agent->services.held_states = states;
}

void own_instance_take_state(struct own_instance *instance, const struct instance_id *id, bool resumes) {
    char key[KEY_SIZE];
    const json_t *state = json_object_get(held_states(instance->agent), format_key(key, instance->origin, id));
    const char *reason = json_string_value(json_object_get(state, "drain"));
    if (resumes && reason != NULL) {
        own_instance_set_drain(instance, reason);
    }
    instance->saved_checks = resumes ? json_incref(json_object_get(state, "checks")) : NULL;
    (void)json_object_del(instance->agent->services.held_states, key);
}

static json_t *describe_state(const struct own_instance *instance) {
    json_t *state = json_object();
    json_t *checks =
        instance->saved_checks != NULL ? json_incref(instance->saved_checks) : checks_save(&instance->checks);
    if (instance->drain != NULL) {
        json_put(state, "drain", json_text(instance->drain));
    }
    if (checks != NULL) {
        json_put(state, "checks", checks);
    }
    return state;
}

/* Once there are records, any instance may be left out of member data at the next start, and so miss the drain that
 * the node remembers. */
json_t *states_describe(const struct agent *agent) {
    json_t *states = json_object();
    char key[KEY_SIZE];
    bool has_records = false;
    (void)json_object_update(states, held_states(agent));
    OWN_INSTANCES_EACH (each, agent) {
        has_records = has_records || each->has_record;
    }
    OWN_INSTANCES_EACH (each, agent) {
        json_t *state = has_records && !instance_id_is_name(&each->spec->id) ? describe_state(each) : NULL;
        if (json_object_size(state) > 0) {
            json_put(states, format_key(key, each->origin, &each->spec->id), json_incref(state));
        }
        json_decref(state);
    }
    return states;
}
