/* A server can have an ID and a tag for each of its roles, such as primary and replica. All but one of these instances
 * then fail their checks, which is no problem while other servers have those roles. */
#ifndef SELKIE_AGENT_STATUS_ROLES_H
#define SELKIE_AGENT_STATUS_ROLES_H

#include "agent/catalog/catalog.h"

/* Caches what passes in one service. Set only `catalog`, and free it before the catalog changes. */
struct roles {
    const struct catalog *catalog;
    const struct catalog_service *service;
    uint64_t *passing; /* the sorted hashes of the endpoints and tags of its passing instances */
    size_t count, capacity;
};

/* Returns true for a failing instance with tags, if another ID of its service passes at its endpoint, and each of its
 * tags passes on a live member. Ask for all instances of one service in a row. */
bool roles_is_in_other_role(struct roles *roles, const struct catalog_instance *instance);

void roles_free(struct roles *roles);

#endif
