/* Members, instances and checks in Consul's JSON. */
#ifndef SELKIE_AGENT_CONSUL_OBJECTS_H
#define SELKIE_AGENT_CONSUL_OBJECTS_H

#include "agent/catalog/catalog.h"
#include "agent/consul/answer.h"

/* Clients identify an instance by its node and its ID, so a duplicate name gets the member's address as a suffix:
 * "ubuntu_10-0-0-2-7946". Returns the member's name, or `text`. */
enum { CONSUL_NODE_NAME_SIZE = SELKIE_DATA_MAX + SELKIE_INET_TEXT_SIZE };
const char *consul_node_name(const struct catalog_member *member, char text[CONSUL_NODE_NAME_SIZE]);

/* Returns the member with this node name, or NULL. A duplicate name without a suffix prefers a live member. */
const struct catalog_member *consul_find_node(const struct catalog *catalog, const char *name);

/* Each function below first appends `before`, as those of cli/json_writer.h do. */

/* A UUID that follows from the name of a node. */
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
    bool has_durations;               /* only below agent/: records lack them */
    uint64_t interval_ms, timeout_ms; /* 0: none */
};

/* `service` is NULL for a check of the node. */
void consul_write_check(struct consul_answer *answer, const char *before, const struct catalog_member *member,
                        const struct instance_record *service, const struct consul_check *check);

/* The checks that stand for maintenance and for a drain. The second points into `id`. */
enum { CONSUL_DRAIN_ID_SIZE = sizeof "_service_maintenance:" + RECORD_ID_MAX };
struct consul_check consul_maintenance_check(const char *reason);
struct consul_check consul_drain_check(char id[CONSUL_DRAIN_ID_SIZE], const char *service_id, const char *reason);

/* For an instance that is left out. It has the ID of a drain, which also the clients that accept an instance with any
 * passing check respect. */
struct consul_check consul_impaired_check(char id[CONSUL_DRAIN_ID_SIZE], const char *service_id);

#endif
