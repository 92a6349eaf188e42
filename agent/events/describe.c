#include "agent/events/describe.h"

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

/* "10.0.0.5:8080", or null if the port is not known. */
static json_t *describe_service_address(const struct selkie_node_member *member, uint16_t port) {
    struct selkie_inet address = member->address;
    selkie_inet_set_port(&address, port);
    return port != 0 ? describe_address(&address) : json_null();
}

json_t *describe_service(const struct selkie_node_member *member, const struct selkie_node_service *service) {
    json_t *object = json_object();
    json_put(object, "name", json_text(service->name));
    json_put(object, "port", service->port != 0 ? json_count(service->port) : json_null());
    json_put(object, "address", describe_service_address(member, service->port));
    json_put(object, "state", json_string(selkie_service_state_name(service->state)));
    json_put(object, "passing", json_boolean(service->is_passing));
    return object;
}

json_t *describe_services(const struct selkie_node_member *member) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_service service;
    json_t *services = json_array();
    while (selkie_node_next_service(member, &cursor, &service)) {
        json_append(services, describe_service(member, &service));
    }
    return services;
}

json_t *describe_member(const struct selkie_node_member *member) {
    json_t *object = json_object();
    json_put(object, "name", json_text(member->name));
    json_put(object, "address", describe_address(&member->address));
    json_put(object, "status", json_string(selkie_member_status_name(member->status)));
    json_put(object, "tags", describe_tags(member->tags));
    json_put(object, "services", describe_services(member));
    json_put(object, "self", json_boolean(member->is_self));
    json_put(object, "rtt_s", member->round_trip_us > 0 ? json_seconds(member->round_trip_us) : json_null());
    json_put(object, "suspected_by", member->has_accuser ? describe_address(&member->accuser) : json_null());
    json_put(object, "confirmed_by", json_array());
    json_put(object, "generation", json_count(selkie_inet_generation(&member->address)));
    return object;
}
