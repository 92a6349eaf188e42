/* The seeds with long leases: their plan, and the lease that each machine has set in each election but the plain one.
 *
 * The operator keeps the assumption that no voter begins with a shorter lease while a longer one may still run, and
 * waits no longer than docs/leader.md says. The checks know nothing of these settings. */
#ifndef NODE_SWARM_LEASES_SETTINGS_H
#define NODE_SWARM_LEASES_SETTINGS_H

#include "node_swarm/basics.h"

struct plan;

struct lease_setting {
    uint64_t lease_us;                   /* 0: the default */
    uint64_t former_us, former_until_us; /* the longest earlier setting whose lease may still run, and until when */
};

/* Follows elections_draw. */
void leases_adapt_plan(struct plan *plan);

/* Draws the first settings. */
void leases_init(struct world *world);

/* Returns a lease up to the longest of the plan. */
uint64_t leases_draw(const struct plan *plan, struct draw *draw);

void leases_set(struct world *world, unsigned election, const struct machine *machine, uint64_t lease_us);

/* Takes back a lowering of the machine's lease that is too recent for a restart. */
void leases_before_start(struct world *world, unsigned election, const struct machine *machine);

/* Returns the longest lease that may be running, as far as an operator can tell from the settings. */
uint64_t leases_longest(const struct world *world, unsigned election);

#endif
