/* Instances as the readers of the native API see them. A member's list can be copied into an event, because the catalog
 * may no longer have the member when a handler runs or a monitor reads the history. */
#ifndef SELKIE_AGENT_EVENTS_INSTANCE_VIEWS_H
#define SELKIE_AGENT_EVENTS_INSTANCE_VIEWS_H

#include "agent/instances/record.h"
#include "cli/json.h"
#include "selkie/node.h"

struct catalog;
struct catalog_instance;
struct catalog_member;

/* The fields that an instance has in every list. */
json_t *view_instance(const struct catalog *catalog, const struct catalog_instance *instance);

/* The instances of a member, as bytes without pointers or alignment. They cost far less than their JSON, which most
 * events never need. All zeros: member data says everything. */
struct packed_instances {
    const char *bytes;
    size_t size;
};

/* `member` may be NULL. Free the result. */
struct packed_instances packed_instances_make(const struct catalog *catalog, const struct catalog_member *member);

/* The same for the member that the catalog has at this address. */
struct packed_instances packed_instances_find(const struct catalog *catalog, const struct selkie_inet *address);

void packed_instances_free(struct packed_instances instances);

/* Returns false if DNS cannot express the instance's service or host. */
bool view_is_in_dns(const struct instance_record *record);

/* Like describe_member, with these instances as its `services`. */
json_t *view_member_with(const struct selkie_node_member *member, struct packed_instances instances);

/* The same with the instances that the catalog has now, or without the field `services`. */
json_t *view_member(const struct catalog *catalog, const struct selkie_node_member *member, bool with_services);

#endif
