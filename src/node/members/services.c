#include "node/members/services.h"

#include <string.h>

#include "base/versioned.h"

/* A program may have built the struct. */
static const char *instance_list_of(const struct selkie_node_member *member) {
    return member->services != NULL ? member->services : "";
}

static uint16_t read_port(const char *text) {
    uint32_t port = 0;
    for (; text != NULL && *text >= '0' && *text <= '9' && port <= UINT16_MAX; text++) {
        port = 10 * port + (uint32_t)(*text - '0');
    }
    return text != NULL && *text == '\0' && port <= UINT16_MAX ? (uint16_t)port : 0;
}

bool services_read_tags(const struct selkie_node_member *member, struct instance *instance) {
    const char *name = selkie_node_tag(member, "service");
    if (name == NULL || !service_is_name(name)) {
        return false;
    }
    struct instance_cursor cursor = {0, 0};
    struct instance listed;
    *instance = (struct instance){.weight = INSTANCE_WEIGHT_DEFAULT, .tags = ""};
    while (instance_list_next(instance_list_of(member), &cursor, &listed)) {
        if (!listed.has_ip && service_compare(listed.name, name) == 0) {
            if (listed.port != 0) {
                return false;
            }
            *instance = listed;
        }
    }
    instance->name = name;
    instance->port = read_port(selkie_node_tag(member, "port"));
    return true;
}

enum selkie_service_state services_state(const struct selkie_node_member *member, unsigned flags) {
    if ((flags & SERVICE_DRAINING) != 0 || selkie_node_maintenance(member) != NULL) {
        return SELKIE_SERVICE_DRAINING;
    }
    return (flags & SERVICE_FAILING) != 0 ? SELKIE_SERVICE_FAILING : SELKIE_SERVICE_PASSING;
}

/* ---- A public cursor is 0 at the service in the tags, and then holds a position in the list ---- */

static struct instance_cursor unpack_cursor(const struct selkie_cursor *cursor) {
    return (struct instance_cursor){(uint16_t)((cursor->next_slot - 1) >> 16), (uint16_t)(cursor->next_slot - 1)};
}

static void pack_cursor(struct selkie_cursor *cursor, struct instance_cursor at) {
    cursor->next_slot = 1 + ((uint32_t)at.name << 16 | at.next);
}

static bool starts_with_tags(const struct selkie_node_member *member, struct selkie_cursor *cursor,
                             struct instance *instance) {
    if (cursor->next_slot != 0) {
        return false;
    }
    cursor->next_slot = 1;
    return services_read_tags(member, instance);
}

/* ---- One instance of each service ---- */

bool services_next(const struct selkie_node_member *member, struct selkie_cursor *cursor, struct service *service) {
    struct instance tagged;
    if (starts_with_tags(member, cursor, &tagged)) {
        *service = (struct service){tagged.name, tagged.flags, tagged.port};
        return true;
    }
    struct instance_cursor at = unpack_cursor(cursor);
    while (instance_list_next_service(instance_list_of(member), &at, service)) {
        if (service->port != 0) {
            pack_cursor(cursor, at);
            return true;
        }
    }
    return false;
}

size_t selkie_node_services_size(const struct selkie_node_member *member) {
    return member->services != NULL ? instance_list_size(member->services) : 0;
}

/* ---- Instances ---- */

static bool next_member_instance(const struct selkie_node_member *member, struct selkie_cursor *cursor,
                                 struct instance *instance) {
    if (starts_with_tags(member, cursor, instance)) {
        return true;
    }
    struct instance_cursor at = unpack_cursor(cursor);
    while (instance_list_next(instance_list_of(member), &at, instance)) {
        if (instance->port != 0) {
            pack_cursor(cursor, at);
            return true;
        }
    }
    return false;
}

static enum selkie_health health_of(unsigned flags) {
    if ((flags & SERVICE_FAILING) == 0) {
        return SELKIE_HEALTH_PASSING;
    }
    return (flags & SERVICE_UNCHECKED) != 0 ? SELKIE_HEALTH_UNCHECKED : SELKIE_HEALTH_FAILING;
}

bool selkie_node_next_instance_(const struct selkie_node_member *member, struct selkie_cursor *cursor,
                                struct selkie_node_instance *instance, size_t struct_size) {
    struct instance found;
    if (!next_member_instance(member, cursor, &found)) {
        return false;
    }
    struct selkie_node_instance given = {.struct_size = sizeof given,
                                         .service = found.name,
                                         .tags = found.tags,
                                         .weight = found.weight,
                                         .is_strict = (found.flags & SERVICE_STRICT) != 0,
                                         .health = health_of(found.flags),
                                         .has_own_address = found.has_ip,
                                         .is_draining = (found.flags & SERVICE_DRAINING) != 0,
                                         .state = services_state(member, found.flags)};
    memcpy(given.address.ip, found.has_ip ? found.ip : member->address.ip, sizeof given.address.ip);
    selkie_inet_set_port(&given.address, found.port);
    versioned_give(instance, struct_size, &given, sizeof given);
    return true;
}

bool selkie_node_instance_has_tag(const struct selkie_node_instance *instance, const char *tag) {
    const char *at = instance->tags != NULL ? instance->tags : "";
    for (size_t size; (size = service_label_size(at)) > 0; at += size + (at[size] == ',')) {
        char label[SERVICE_NAME_MAX + 1];
        memcpy(label, at, size);
        label[size] = '\0';
        if (service_compare(label, tag) == 0) {
            return true;
        }
    }
    return false;
}

const char *selkie_node_maintenance(const struct selkie_node_member *member) {
    return instance_list_maintenance(instance_list_of(member));
}
