/* DNS falls back to failing instances, because their health check may be broken. That is no explanation for an instance
 * that has kept failing while another passed, such as the replica of a database. This observer of the catalog finds
 * those instances.
 *
 * When a service loses its last passing instance, each instance that has failed since it last passed, and has not
 * passed in the last minute, becomes a *standby*. That includes instances that are draining, starting or absent at that
 * moment. It stays a standby until it passes, or has been out of the catalog for 15 minutes. So a restart of its agent
 * or its machine changes nothing. The instances at one endpoint count as one, because DNS cannot tell them apart. */
#ifndef SELKIE_AGENT_CATALOG_STANDBYS_H
#define SELKIE_AGENT_CATALOG_STANDBYS_H

#include "agent/catalog/catalog.h"

struct standbys;

/* `node` is that of the catalog, and gives the time. Free the standbys before the catalog. */
struct standbys *standbys_new(struct catalog *catalog, const selkie_node *node);
void standbys_free(struct standbys *standbys);

/* `standbys` may be NULL, which has none. The result changes only together with the version of the service. */
bool standbys_include(const struct standbys *standbys, const struct catalog_instance *instance);

#endif
