#include "agent/registry/drains.h"

#include "agent/agent_state.h"
#include "agent/base/own_member.h"
#include "agent/services/states.h"

#include <stdio.h>
#include <string.h>

enum { KEY_SIZE = sizeof "operator " + INSTANCE_ID_SIZE };

static const char *format_key(char key[KEY_SIZE], const struct instance_id *id, bool is_client) {
    char text[INSTANCE_ID_SIZE];
    struct instance_id lower = *id;
    service_name_lower(id->service, lower.service);
    snprintf(key, KEY_SIZE, "%s %s", is_client ? "client" : "operator", instance_id_format_endpoint(&lower, text));
    return key;
}

void drains_hold(json_t *held, const struct instance_id *id, bool is_client) {
    char key[KEY_SIZE];
    json_put(held, format_key(key, id, is_client), json_true());
}

bool drains_is_held(const json_t *held, const struct instance_id *id, bool is_client) {
    char key[KEY_SIZE];
    return json_flag_of(held, format_key(key, id, is_client));
}

void drains_release(json_t *held, const struct instance_id *id, bool is_client) {
    char key[KEY_SIZE];
    (void)json_object_del(held, format_key(key, id, is_client));
}

bool drains_is_drained(const selkie_node *node, const struct instance_id *id) {
    const struct selkie_node_member self = own_member(node);
    struct selkie_node_instance instance;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, &instance);) {
        const struct instance_id other = instance_id_of(&instance);
        if (instance_id_same_endpoint(&other, id)) {
            return instance.is_draining;
        }
    }
    return false;
}

/* An instance that is drained now is the operator's, and so is its drain. */
void drains_list_held(json_t *held, const selkie_node *node, json_t *instances) {
    static const char prefix[] = "client ";
    const char *key;
    const json_t *value;
    struct instance_id id;
    struct error ignored;
    json_object_foreach(held, key, value) {
        if (strncmp(key, prefix, strlen(prefix)) == 0 && instance_id_read(&id, key + strlen(prefix), &ignored) &&
            !drains_is_drained(node, &id)) {
            json_append(instances, json_text(key + strlen(prefix)));
        }
    }
}

void drains_take(json_t *held, struct agent *agent, const json_t *instances) {
    const json_t *text;
    struct instance_id id;
    struct error ignored;
    size_t i;
    json_array_foreach(instances, i, text) {
        if (json_is_string(text) && instance_id_read(&id, json_string_value(text), &ignored) &&
            states_confirm_client_drain(agent, &id, states_forget_drain_in_node(agent->member.node, &id))) {
            drains_hold(held, &id, true);
        }
    }
}
