/* What the readers of the native API show of the catalog. docs/protocol/catalog.md has the table. */
#ifndef SELKIE_AGENT_EVENTS_VIEWS_H
#define SELKIE_AGENT_EVENTS_VIEWS_H

#include "agent/catalog/catalog.h"
#include "cli/json.h"

/* An item of GET /v1/services, or of GET /v1/targets. NULL: that list leaves the instance out. */
json_t *view_service(const struct catalog *catalog, const struct catalog_instance *instance);
json_t *view_target(const struct catalog *catalog, const struct catalog_instance *instance);

/* For the metrics: adds the passing instances of a member to an object with a number per service, in lower case. */
void view_count_passing(json_t *counts, const struct catalog_member *member);

#endif
