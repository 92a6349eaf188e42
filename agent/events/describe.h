/* Members as JSON, as the API and the handlers get them. */
#ifndef SELKIE_AGENT_EVENTS_DESCRIBE_H
#define SELKIE_AGENT_EVENTS_DESCRIBE_H

#include "agent/instances/record.h"
#include "cli/json.h"
#include "selkie/node.h"

struct catalog_instance;
struct member_records;

json_t *describe_address(const struct selkie_inet *address);
json_t *describe_tags(const char *tags); /* as in struct selkie_node_member */
json_t *describe_instance(const struct selkie_node_instance *instance);
json_t *describe_services(const struct selkie_node_member *member);    /* a list of its instances */
json_t *describe_maintenance(const struct selkie_node_member *member); /* the reason; null outside maintenance */
json_t *describe_member(const struct selkie_node_member *member);

/* Like describe_instance, for an instance that may have a record. describe_record adds what only the record has. */
json_t *describe_merged(const struct catalog_instance *instance, const struct selkie_node_member *member);
void describe_record(json_t *object, const struct instance_record *record);
json_t *describe_host_and_port(const char *host, uint16_t port); /* null without a port */

/* Like describe_services, but includes the member's records, which may be NULL. */
json_t *describe_all_services(const struct selkie_node_member *member, const struct member_records *records);

/* Returns the state as people see it: "passing", "starting", "failing" or "draining". */
const char *instance_shown_state(const struct selkie_node_instance *instance);

#endif
