#include "agent/events/describe.h"

#include "agent/base/address_text.h"
#include "agent/base/log.h"
#include "agent/instances/instance.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

json_t *describe_address(const struct selkie_inet *address) {
    char text[SELKIE_INET_TEXT_SIZE];
    return json_string(selkie_inet_format(address, text));
}

json_t *describe_tags(const char *tags) {
    json_t *object = json_object();
    for (; *tags != '\0'; tags += strlen(tags) + 1) {
        size_t length = strcspn(tags, "=");
        char *key = memory_copy_part(tags, length);
        json_put(object, key, json_text(tags + length + 1));
        free(key);
    }
    return object;
}

const char *instance_shown_state(const struct selkie_node_instance *instance) {
    bool is_starting = instance->state == SELKIE_SERVICE_FAILING && instance->health == SELKIE_HEALTH_UNCHECKED;
    return is_starting ? "starting" : selkie_service_state_name(instance->state);
}

static json_t *describe_instance_tags(const char *tags) {
    json_t *list = json_array();
    for (size_t length; *tags != '\0'; tags += length + (tags[length] == ',')) {
        length = strcspn(tags, ",");
        json_append(list, json_bytes(tags, length));
    }
    return list;
}

/* "state" has no value for a starting instance, which counts as failing there. */
json_t *describe_instance(const struct selkie_node_instance *instance) {
    static const char *const health_names[] = {[SELKIE_HEALTH_PASSING] = "passing",
                                               [SELKIE_HEALTH_FAILING] = "failing",
                                               [SELKIE_HEALTH_UNCHECKED] = "starting"};
    const struct instance_id id = instance_id_of(instance);
    uint16_t port = selkie_inet_port(&instance->address);
    char text[INSTANCE_ID_SIZE];
    json_t *object = json_object();
    json_put(object, "name", json_text(instance->service));
    json_put(object, "id", json_text(instance_id_format(&id, text)));
    json_put(object, "port", port != 0 ? json_count(port) : json_null());
    json_put(object, "address", port != 0 ? describe_address(&instance->address) : json_null());
    json_put(object, "state", json_string(selkie_service_state_name(instance->state)));
    json_put(object, "passing", json_boolean(instance->health == SELKIE_HEALTH_PASSING));
    json_put(object, "health", json_string(health_names[instance->health]));
    json_put(object, "drained", json_boolean(instance->is_draining));
    json_put(object, "tags", describe_instance_tags(instance->tags));
    json_put(object, "weight", json_count(instance->weight));
    json_put(object, "strict", json_boolean(instance->is_strict));
    return object;
}

json_t *describe_services(const struct selkie_node_member *member) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    json_t *services = json_array();
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        json_append(services, describe_instance(&instance));
    }
    return services;
}

json_t *describe_time(const selkie_node *node, uint64_t node_us) {
    char text[LOG_TIME_SIZE];
    return node_us != 0 ? json_string(log_time_ago(text, selkie_node_now(node) - node_us)) : json_null();
}

json_t *describe_host_and_port(const char *host, uint16_t port) {
    char text[INSTANCE_HOST_SIZE + sizeof "[]:65535"];
    return port != 0 ? json_string(address_text_join(text, sizeof text, host, port)) : json_null();
}

json_t *describe_member_with(const struct selkie_node_member *member, json_t *services) {
    json_t *object = json_object();
    json_put(object, "name", json_text(member->name));
    if (member->certified_name != NULL) {
        json_put(object, "certified_name", json_text(member->certified_name));
    }
    json_put(object, "address", describe_address(&member->address));
    json_put(object, "status", json_string(selkie_member_status_name(member->status)));
    json_put(object, "tags", describe_tags(member->tags));
    if (services != NULL) {
        json_put(object, "services", services);
    }
    json_put(object, "maintenance", json_text_or_null(selkie_node_maintenance(member)));
    json_put(object, "impaired", json_boolean(member->is_impaired != 0));
    json_put(object, "self", json_boolean(member->is_self));
    json_put(object, "rtt_s", member->round_trip_us > 0 ? json_seconds(member->round_trip_us) : json_null());
    json_put(object, "suspected_by", member->has_accuser ? describe_address(&member->accuser) : json_null());
    json_put(object, "confirmed_by", json_array());
    if (member->reported_by != NULL) {
        json_put(object, "reported_by", json_text(member->reported_by));
    }
    json_put(object, "generation", json_count(selkie_inet_generation(&member->address)));
    return object;
}

json_t *describe_member(const struct selkie_node_member *member) {
    return describe_member_with(member, describe_services(member));
}

json_t *describe_member_briefly(const struct selkie_node_member *member) {
    return describe_member_with(member, NULL);
}
