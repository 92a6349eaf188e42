#include "node/members/services.h"

#include "base/versioned.h"
#include "node/core/state.h"
#include "node/members/service_list.h"

/* ---- Of any member ---- */

static uint16_t read_port(const char *text) {
    uint32_t port = 0;
    for (; text != NULL && *text >= '0' && *text <= '9' && port <= UINT16_MAX; text++) {
        port = 10 * port + (uint32_t)(*text - '0');
    }
    return text != NULL && *text == '\0' && port <= UINT16_MAX ? (uint16_t)port : 0;
}

/* Reads the service that the tags `service` and `port` describe, unless the list has a full entry with that name. */
static bool read_tags(const struct selkie_node_member *member, const char *list, struct service *service) {
    const char *name = selkie_node_tag(member, "service");
    struct service listed = {"", 0, 0};
    if (name == NULL || !service_is_name(name) || (service_list_find(list, name, &listed) && listed.port != 0)) {
        return false;
    }
    *service = (struct service){name, listed.flags, read_port(selkie_node_tag(member, "port"))};
    return true;
}

static bool copy_out(struct selkie_node_service *to, size_t struct_size, const struct service *service) {
    struct selkie_node_service given = {.struct_size = sizeof given, .name = service->name, .port = service->port};
    given.is_passing = (service->flags & SERVICE_FAILING) == 0;
    given.state = (service->flags & SERVICE_DRAINING) != 0 ? SELKIE_SERVICE_DRAINING
                  : given.is_passing                       ? SELKIE_SERVICE_PASSING
                                                           : SELKIE_SERVICE_FAILING;
    versioned_give(to, struct_size, &given, sizeof given);
    return true;
}

/* The cursor is 0 for the service in the tags, and then the offset in the list plus 1. */
bool selkie_node_next_service_(const struct selkie_node_member *member, struct selkie_cursor *cursor,
                               struct selkie_node_service *service, size_t struct_size) {
    const char *list = member->services != NULL ? member->services : ""; /* the program may have built the struct */
    struct service found;
    if (cursor->next_slot == 0) {
        cursor->next_slot = 1;
        if (read_tags(member, list, &found)) {
            return copy_out(service, struct_size, &found);
        }
    }
    const char *at = list + cursor->next_slot - 1;
    while (service_list_next(&at, &found)) {
        cursor->next_slot = (uint32_t)(at - list) + 1;
        if (found.port != 0) {
            return copy_out(service, struct_size, &found);
        }
    }
    return false;
}

size_t selkie_node_services_size(const struct selkie_node_member *member) {
    return member->services != NULL ? service_list_size(member->services) : 0;
}

/* ---- Our own ---- */

static struct selkie_node_member self_of(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self;
    (void)selkie_node_next(node, &cursor, &self);
    return self;
}

/* Sets the service with this name, or removes it if `keeps` is false. */
static int update_service(selkie_node *node, const struct service *service, bool keeps) {
    unsigned char list[SELKIE_DATA_MAX];
    struct selkie_writer writer = {list, sizeof list, false};
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    service_list_change(self_of(node).services, service, keeps, &writer);
    int error = writer.failed ? SELKIE_NODE_E_TOO_LARGE : tags_set_services(node, (const char *)list);
    if (error == 0) {
        node_check(node, selkie_gossip(node->engine));
    }
    return error;
}

int services_init(selkie_node *node) {
    const struct snapshot *snapshot = &node->snapshot;
    const char *draining = service_list_check(snapshot->draining, snapshot->draining_size);
    if (*draining == '\0') {
        return 0;
    }
    int error = tags_set_services(node, draining);
    return error == SELKIE_NODE_E_NO_MEMORY ? error : 0;
}

int services_set(selkie_node *node, const char *name, uint16_t port, bool is_passing) {
    if (!service_is_name(name)) {
        return SELKIE_NODE_E_INVALID;
    }
    struct service before = {name, 0, 0};
    (void)service_list_find(self_of(node).services, name, &before);
    struct service service = {name, before.flags & SERVICE_DRAINING, port};
    service.flags |= is_passing ? 0 : SERVICE_FAILING;
    return update_service(node, &service, port != 0 || service.flags != 0);
}

int services_remove(selkie_node *node, const char *name) {
    struct service service;
    if (!service_list_find(self_of(node).services, name, &service)) {
        return SELKIE_NODE_E_UNKNOWN_SERVICE;
    }
    bool was_draining = (service.flags & SERVICE_DRAINING) != 0;
    int error = update_service(node, &service, false);
    if (error == 0 && was_draining) {
        snapshot_change(node, true);
    }
    return error;
}

int services_drain(selkie_node *node, const char *name, bool is_draining) {
    struct selkie_node_member self = self_of(node);
    struct service service;
    if (!service_list_find(self.services, name, &service)) {
        if (!read_tags(&self, self.services, &service) || service_compare(service.name, name) != 0) {
            return SELKIE_NODE_E_UNKNOWN_SERVICE;
        }
        service.port = 0;
    }
    unsigned health = service.flags & ~(unsigned)SERVICE_DRAINING;
    service.flags = health | (is_draining ? SERVICE_DRAINING : 0);
    int error = update_service(node, &service, service.port != 0 || service.flags != 0);
    if (error == 0) {
        snapshot_change(node, true);
    }
    return error;
}
