/* The answers of the routes catalog/ and health/. They need no I/O, so they also run in the simulator. */
#ifndef SELKIE_AGENT_CONSUL_CATALOG_READS_H
#define SELKIE_AGENT_CONSUL_CATALOG_READS_H

#include "agent/consul/objects.h"
#include "agent/consul/parameters.h"

enum consul_catalog_route {
    CONSUL_CATALOG_SERVICES,
    CONSUL_CATALOG_SERVICE,
    CONSUL_CATALOG_NODES,
    CONSUL_CATALOG_NODE,
    CONSUL_HEALTH_SERVICE,
    CONSUL_HEALTH_CHECKS,
    CONSUL_HEALTH_NODE,
    CONSUL_HEALTH_STATE
};

/* It owns nothing. */
struct consul_catalog_read {
    enum consul_catalog_route route;
    const char *name; /* of the service, the node or the state */
    struct consul_parameters parameters;
    const struct catalog *catalog; /* the caller does catalog_update */
    const char *datacenter;

    /* Adds the notes and the output to a check of this member. It may be NULL. */
    void (*describe_check)(void *context, const char *instance_id, struct consul_check *check);
    void *context;
};

/* It begins as zeros. The fields are private. */
struct consul_catalog_cursor {
    enum { CONSUL_AT_START, CONSUL_IN_MEMBERS, CONSUL_IN_INSTANCES } part;
    struct catalog_bookmark bookmark;
    bool needs_impaired; /* its filters select too few other instances to leave out those of impaired members */
};

/* Returns why the read gets status 503, or NULL. */
const char *consul_catalog_unavailable(const struct consul_catalog_read *read);

/* While this number stays the same, so does the hash of the answer. It takes logarithmic time. */
uint64_t consul_catalog_version(const struct consul_catalog_read *read);

/* Appends the next part of the answer, and returns false when it is complete. The catalog may change between calls. */
bool consul_catalog_step(const struct consul_catalog_read *read, struct consul_catalog_cursor *cursor,
                         struct consul_answer *answer);

#endif
