/* Members as JSON, as the API and the handlers get them. */
#ifndef SELKIE_AGENT_EVENTS_DESCRIBE_H
#define SELKIE_AGENT_EVENTS_DESCRIBE_H

#include "agent/instances/record.h"
#include "cli/json.h"
#include "selkie/node.h"

json_t *describe_address(const struct selkie_inet *address);
json_t *describe_time(const selkie_node *node, uint64_t node_us); /* "2026-01-31T12:00:00.123Z", or null for 0 */
json_t *describe_tags(const char *tags);                          /* as in struct selkie_node_member */
json_t *describe_instance(const struct selkie_node_instance *instance);
json_t *describe_services(const struct selkie_node_member *member); /* a list of its instances */
json_t *describe_member(const struct selkie_node_member *member);
json_t *describe_member_briefly(const struct selkie_node_member *member); /* without `services` */
json_t *describe_host_and_port(const char *host, uint16_t port);          /* null without a port */

/* Takes ownership of `services`. NULL omits that field. */
json_t *describe_member_with(const struct selkie_node_member *member, json_t *services);

/* Returns the state as people see it: "passing", "starting", "failing" or "draining". */
const char *instance_shown_state(const struct selkie_node_instance *instance);

#endif
