/* The maintenance of an agent also drains the instances of the programs at its IP address. A program publishes
 * that itself, but it can be paused or old, so each reader also derives it. docs/protocol/catalog.md has the rules. */
#ifndef SELKIE_AGENT_CATALOG_MACHINE_DRAIN_H
#define SELKIE_AGENT_CATALOG_MACHINE_DRAIN_H

#include "agent/catalog/catalog.h"

/* Returns the reason for the maintenance that drains the member's instances: its own, or that of its machine. NULL:
 * there is none. */
const char *machine_drain_reason(const struct catalog_member *member);

/* ---- Only for the catalog ---- */

/* Sets is_agent and is_machine_drained in the next state of a member. `data` is NULL if the node has told nothing. */
void machine_drain_update(const struct catalog *catalog, const struct catalog_member *before,
                          const struct selkie_node_member *data, struct catalog_member *next);

/* Call it when the index has a change. It puts the programs that the change affects into catalog.unmerged. `after` is
 * NULL for a removed member. */
void machine_drain_follow(struct catalog *catalog, const struct catalog_member *before,
                          const struct catalog_member *after);

#endif
