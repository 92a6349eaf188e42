#include "agent/services/states.h"

#include "agent/base/own_member.h"
#include "agent/services/own_instance.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SETTING_PREFIX "setting "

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
    return uv_now(&agent->loop) - agent->context.start_ms < HELD_MS ? agent->services.held_states : NULL;
}

void states_restore(struct agent *agent, json_t *states) {
    agent->services.held_states = json_is_object(states) ? json_incref(states) : NULL;
    json_decref(states);
}

/* The node is about to forget the drain (registry/drains.h), so from now on it does not depend on the snapshot. */
bool states_confirm_client_drain(struct agent *agent, const struct instance_id *id, bool is_in_snapshot) {
    char key[KEY_SIZE];
    json_t *state = json_object_get(agent->services.held_states, format_key(key, ORIGIN_CLIENT, id));
    const bool has_ended = json_flag_of(state, "drain_in_snapshot") && !is_in_snapshot;
    (void)json_object_del(state, "drain_in_snapshot");
    if (has_ended) {
        (void)json_object_del(state, "drain");
    }
    return !has_ended;
}

json_t *own_instances_copy_state(struct agent *agent, enum instance_origin origin, const struct instance_id *id) {
    char key[KEY_SIZE];
    return json_incref(json_object_get(agent->services.held_states, format_key(key, origin, id)));
}

void own_instances_hold_state(struct agent *agent, enum instance_origin origin, const struct instance_id *id,
                              json_t *state) {
    char key[KEY_SIZE];
    json_put(agent->services.held_states, format_key(key, origin, id), json_incref(state));
}

void own_instance_take_state(struct own_instance *instance, const struct instance_id *id, bool resumes) {
    char key[KEY_SIZE];
    const json_t *state = json_object_get(held_states(instance->agent), format_key(key, instance->origin, id));
    const char *reason = json_string_value(json_object_get(state, "drain"));
    if (resumes && reason != NULL &&
        !(json_flag_of(state, "drain_in_snapshot") && own_instances_lost_drain(instance->agent, id))) {
        own_instance_set_drain(instance, reason);
    }
    instance->saved_checks = resumes ? json_incref(json_object_get(state, "checks")) : NULL;
    (void)json_object_del(instance->agent->services.held_states, key);
}

bool states_forget_drain_in_node(selkie_node *node, const struct instance_id *id) {
    struct selkie_inet by_name = id->address;
    selkie_inet_set_port(&by_name, 0);
    const bool had_instance = selkie_node_remove_instance(node, id->service, &id->address) == 0;
    return selkie_node_remove_instance(node, id->service, &by_name) == 0 || had_instance;
}

/* Makes the node forget a drain of the previous run, unless another instance has the endpoint or may return to it. */
static void forget_unused_drain(struct agent *agent, const struct instance_id *endpoint) {
    selkie_node *node = agent->member.node;
    const struct selkie_node_member self = own_member(node);
    const char *service_tag = selkie_node_tag(&self, "service");
    char key[KEY_SIZE];
    bool is_used = json_object_get(agent->services.held_states, format_key(key, ORIGIN_REGISTRATION, endpoint)) != NULL;
    OWN_INSTANCES_EACH (each, agent) {
        is_used = is_used || instance_id_same_endpoint(&each->spec->id, endpoint);
    }
    if (!is_used && (service_tag == NULL || strcasecmp(service_tag, endpoint->service) != 0)) {
        (void)states_forget_drain_in_node(node, endpoint);
    }
}

void states_drop_removed_settings(struct agent *agent) {
    json_t *held = agent->services.held_states, *before = json_copy(held), *endpoints = json_array(), *value;
    char key[KEY_SIZE];
    const char *name;
    json_object_foreach(before, name, value) {
        if (strncmp(name, SETTING_PREFIX, strlen(SETTING_PREFIX)) == 0) {
            snprintf(key, sizeof key, "operator %s", name + strlen(SETTING_PREFIX));
            (void)json_object_del(held, key); /* an instance that remains has taken its state already */
            (void)json_object_del(held, name);
            json_append(endpoints, json_incref(value));
        }
    }
    struct instance_id endpoint;
    struct error ignored;
    size_t i;
    json_array_foreach(endpoints, i, value) {
        if (json_is_string(value) && instance_id_read(&endpoint, json_string_value(value), &ignored)) {
            forget_unused_drain(agent, &endpoint);
        }
    }
    json_decref(endpoints);
    json_decref(before);
}

static void mark_if_drained_setting(json_t *object, const struct own_instance *instance) {
    char key[KEY_SIZE], text[INSTANCE_ID_SIZE];
    if (instance->origin == ORIGIN_SETTINGS && instance->is_offered && instance->drain != NULL &&
        !instance_id_is_name(&instance->spec->id)) {
        snprintf(key, sizeof key, SETTING_PREFIX "%s", instance_id_format(&instance->spec->id, text));
        json_put(object, key, json_text(instance_id_format_endpoint(&instance->spec->id, text)));
    }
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

/* Frees the object, and returns its text without the braces. */
static char *format_fields(json_t *object) {
    char *line = json_line(object), *fields = memory_copy_part(line + 1, strlen(line) - 2);
    free(line);
    return fields;
}

/* Each registration describes all instances, so an instance keeps its text. A drain has no version to compare,
 * so the text of a drained instance is not kept. */
static void update_state_text(struct own_instance *instance) {
    const bool is_cacheable = instance->drain == NULL && !instance->has_stale_checks;
    if (is_cacheable && instance->state.is_cached && instance->state.checks_version == instance->checks.version) {
        return;
    }
    char key[KEY_SIZE];
    json_t *object = json_object(), *state = instance_id_is_name(&instance->spec->id) ? NULL : describe_state(instance);
    if (json_object_size(state) > 0) {
        json_put(object, format_key(key, instance->origin, &instance->spec->id), json_incref(state));
        (void)json_object_del(instance->agent->services.held_states, key); /* a duplicate would damage the file */
    }
    json_decref(state);
    free(instance->state.text);
    instance->state = (struct state_text){format_fields(object), instance->checks.version, is_cacheable};
}

static char *append_fields(char *end, const char *fields) {
    return fields[0] == '\0' ? end : stpcpy(stpcpy(end, ","), fields);
}

/* Once there are records, any instance may be left out of member data at the next start, and so miss the drain that
 * the node remembers. The drain of a client is always in the file. */
char *states_describe(struct agent *agent, bool marks_settings) {
    json_t *others = json_object();
    bool has_records = false;
    size_t size = sizeof ",}";
    OWN_INSTANCES_EACH (each, agent) {
        update_state_text(each);
        has_records = has_records || each->has_record;
        size += strlen(each->state.text) + 1;
        if (marks_settings) {
            mark_if_drained_setting(others, each);
        }
    }
    (void)json_object_update(others, held_states(agent));
    char *held = format_fields(others);
    char *text = memory_resize(NULL, size + strlen(held), 1), *end = append_fields(text, held);
    free(held);
    OWN_INSTANCES_EACH (each, agent) {
        const bool is_needed = has_records || (each->origin == ORIGIN_CLIENT && each->drain != NULL);
        end = is_needed && each->is_offered ? append_fields(end, each->state.text) : end;
    }
    if (end == text) {
        free(text);
        return NULL;
    }
    text[0] = '{'; /* instead of the first comma */
    memcpy(end, "}", sizeof "}");
    return text;
}
