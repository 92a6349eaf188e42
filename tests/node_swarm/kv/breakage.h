/* The last phase of a run that stresses the store. One machine or one path breaks, and nobody repairs it. All machines
 * may restart, and new machines may join. check_available.h states what has to hold meanwhile. */
#ifndef NODE_SWARM_KV_BREAKAGE_H
#define NODE_SWARM_KV_BREAKAGE_H

#include "node_swarm/plan.h"

enum { BREAKAGE_KIND_COUNT = 20 };

enum breakage_scope {
    BREAKS_PATH,    /* both its ends count as healthy */
    BREAKS_TRAFFIC, /* the others may be unable to catch up from the victim */
    BREAKS_STORE,   /* the victim communicates normally */
    BREAKS_START    /* the victim starts with a wrong file or seed, and then counts as healthy */
};

struct breakage {
    struct draw draw;
    struct plan plan; /* replaces that of the world, because this phase adds machines and changes limits */
    const char *name;
    enum breakage_scope scope;
    struct machine *victim;
};

const char *breakage_name(unsigned kind);

/* Runs the phase in a settled cluster. */
void breakage_run(struct world *world);

bool breakage_is_healthy(const struct world *world, const struct machine *machine);

#endif
