/* Members as JSON, as the API and the handlers get them. */
#ifndef SELKIE_AGENT_EVENTS_DESCRIBE_H
#define SELKIE_AGENT_EVENTS_DESCRIBE_H

#include "cli/json.h"
#include "selkie/node.h"

json_t *describe_address(const struct selkie_inet *address);
json_t *describe_tags(const char *tags); /* as in struct selkie_node_member */
json_t *describe_service(const struct selkie_node_member *member, const struct selkie_node_service *service);
json_t *describe_services(const struct selkie_node_member *member); /* a list */
json_t *describe_member(const struct selkie_node_member *member);

#endif
