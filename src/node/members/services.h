/* The services, instances and maintenance of any member: see selkie_node_next_instance. */
#ifndef SELKIE_NODE_MEMBERS_SERVICES_H
#define SELKIE_NODE_MEMBERS_SERVICES_H

#include "node/members/instance_list.h"

/* Reads the instance that the member's tags `service` and `port` describe. Returns false if there are no such tags, or
 * if the member has an instance of that service at its own address. */
bool services_read_tags(const struct selkie_node_member *member, struct instance *instance);

/* Iterates over the services at the member's own address, with the most usable instance of each. */
bool services_next(const struct selkie_node_member *member, struct selkie_cursor *cursor, struct service *service);

/* Returns the state of a service or instance of the member that has these flags. */
enum selkie_service_state services_state(const struct selkie_node_member *member, unsigned flags);

#endif
