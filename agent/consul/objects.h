/* Members, instances and checks in Consul's JSON. */
#ifndef SELKIE_AGENT_CONSUL_OBJECTS_H
#define SELKIE_AGENT_CONSUL_OBJECTS_H

#include "agent/catalog/old_catalog.h"
#include "agent/consul/answer.h"

/* Each function first appends `before`, as those of answer.h do. */

/* A UUID that follows from the name of a member. */
void consul_write_node_id(struct consul_answer *answer, const char *before, const char *name);

/* The tags of a member as an object. */
void consul_write_meta(struct consul_answer *answer, const char *before, const char *tags);

void consul_write_tags(struct consul_answer *answer, const char *before, const char *const *tags, size_t count);

/* The fields of a node without braces, and without its metadata, whose name differs between routes. */
void consul_write_node_fields(struct consul_answer *answer, const char *before, const struct catalog_member *member,
                              const char *datacenter);

/* The fields of a service without braces. `is_prefixed` selects the names of catalog/service, such as ServiceID. */
void consul_write_service_fields(struct consul_answer *answer, const char *before, const struct instance_record *record,
                                 const char *address, bool is_prefixed);

/* A service as an object. */
void consul_write_service(struct consul_answer *answer, const char *before, const struct instance_record *record,
                          const char *address, const char *datacenter);

/* The texts may be NULL, except for the first three. */
struct consul_check {
    const char *id, *name, *status, *type, *notes, *output;
};

/* `service` is NULL for a check of the node. */
void consul_write_check(struct consul_answer *answer, const char *before, const char *node,
                        const struct instance_record *service, const struct consul_check *check);

/* The checks that stand for maintenance and for a drain. The second points into `id`. */
enum { CONSUL_DRAIN_ID_SIZE = sizeof "_service_maintenance:" + RECORD_ID_MAX };
struct consul_check consul_maintenance_check(const char *reason);
struct consul_check consul_drain_check(char id[CONSUL_DRAIN_ID_SIZE], const char *service_id, const char *reason);

#endif
