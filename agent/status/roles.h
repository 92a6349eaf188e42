/* A server can have an ID and a tag for each of its roles, such as primary and replica. All but one of these instances
 * then fail their checks, which is no problem while other servers have those roles. */
#ifndef SELKIE_AGENT_STATUS_ROLES_H
#define SELKIE_AGENT_STATUS_ROLES_H

#include "agent/catalog/catalog.h"
#include "cli/json.h"

/* Caches what passes in each service that has roles. Set only `catalog`, whose contents may change at any time. */
struct roles {
    const struct catalog *catalog;
    struct passing_set *sets;
    size_t count, capacity;
    json_t *indexes; /* into `sets`, by service */
};

/* Returns true for a failing instance with tags, if another ID of its service passes at its endpoint, and each of its
 * tags passes on a live member. */
bool roles_is_in_other_role(struct roles *roles, const struct catalog_instance *instance);

/* Adds the field `in_other_role` to the instance's JSON, if that is true. */
void roles_describe(struct roles *roles, const struct catalog_instance *instance, json_t *object);

/* If the instance is a role that its running server could take and no server has, returns the tag under which nothing
 * passes. Otherwise returns NULL, also for a dead server: its own tags, such as its zone, are no roles. */
const char *roles_missing_tag(struct roles *roles, const struct catalog_instance *instance);

void roles_free(struct roles *roles);

#endif
