/* The instances to which DNS must not fall back, as docs/dns.md describes them. This follows the changes of a catalog
 * like agent/catalog/standbys.c, but keeps no counts, and reads whole services instead. */
#ifndef DISCOVERY_SWARM_EXPECTED_STANDBYS_H
#define DISCOVERY_SWARM_EXPECTED_STANDBYS_H

#include "agent/catalog/catalog.h"

struct expected_standbys *expected_standbys_new(struct catalog *catalog, const selkie_node *node);
void expected_standbys_free(struct expected_standbys *expected);

bool expected_standbys_include(const struct expected_standbys *expected, const struct catalog_instance *instance);

#endif
