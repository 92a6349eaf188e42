/* What the discovery swarm adds to a run with --aged (node_swarm/aged/ageing.h).
 *
 * Each visitor of the past offers a service of its own and services of the machines, with records if it has a store.
 * Machines and visitors draw the setting forget-after. Further drills compare the work of the twins.
 *
 * A restarted agent cannot tell many crashes in the last 15 minutes from a cut, and refuses to answer. So either all
 * visitors of a run are soon forgotten, or an hour passes before the drills. By then a snapshot has recorded that the
 * failures are old, which matters after a start with a wall clock that is behind. */
#ifndef DISCOVERY_SWARM_AGED_H
#define DISCOVERY_SWARM_AGED_H

#include "node_swarm/aged/visitors.h"
#include "node_swarm/network.h"
#include "node_swarm/plan.h"
#include "slots.h"
#include "workers.h"

/* Members are numbered: first the addresses of machines, then the visitors, and then the workers. */
enum { FIRST_WORKER = ADDRESSES_MAX + PAST_VISITORS_MAX, MEMBERS_MAX = FIRST_WORKER + WORKERS_MAX };

/* The settings of a machine or a visitor. */
struct disposal {
    uint64_t forget_after_us; /* 0: it is not set */
    bool is_voter;
};

struct aged {
    struct disposal machines[MACHINES_MAX], visitors[PAST_VISITORS_MAX];
    bool has_setting;          /* false: no member of this run has it */
    bool has_lasting_visitors; /* some are forgotten late, or never */
    bool is_past_over;
};

static inline unsigned member_number(const struct selkie_inet *address) {
    if (is_worker(address)) {
        return FIRST_WORKER + workers_number(address);
    }
    return is_visitor(address) ? ADDRESSES_MAX + visitors_number(address) : network_address(address);
}

const char *aged_member_name(const struct world *world, unsigned number);
const struct disposal *aged_disposal(const struct world *world, unsigned number);

void aged_adapt_plan(struct plan *plan);
void aged_init(struct world *world);
void aged_on_start(struct process *process);
void aged_start_visitor(struct visitor *visitor);
void aged_start_signer(struct visitor *visitor);
void aged_end_past(struct world *world);
bool aged_run_drills(struct world *world);

#endif
