/* Programs that serve each other: they make, cancel and answer requests, reject messages, stall, and have stable
 * owners. */
#ifndef NODE_SWARM_SERVING_H
#define NODE_SWARM_SERVING_H

#include "basics.h"

struct plan;

struct serving_plan {
    uint64_t request_every_us; /* 0: no requests before the calm phase */
    uint64_t respond_within_us;
    unsigned reject_percent; /* of messages and requests */
    unsigned stall_percent;  /* of the turns to make a request */
    unsigned owner_ids;      /* how many there are; with fewer than machines, some share one. 0: none */
    uint64_t keeping_state;  /* the set of machines whose programs set owns_among, if they take requests */
    uint32_t filter;         /* if there are any, all requests for keys have the filter of this key */
};

void serving_draw(struct plan *plan);
void serving_print(const struct plan *plan);

/* Returns the value of a machine's tag `owner-id`, or NULL. */
const char *serving_owner_id(const struct world *world, const struct machine *machine);

/* Returns a machine's option owns_among, or NULL. */
const char *serving_owns_among(const struct plan *plan, unsigned machine);

/* Schedules the requests and the stalls, which end with the faults. */
void serving_start(struct world *world);

/* In the settled cluster: every process asks a member and an owner. */
void serving_call_calmly(struct world *world);

/* A process with the option owns_among may just have had a break. Those that still consider it failed then make a
 * request, because only a notice can tell it of that. */
void serving_on_owners_changed(struct process *process);

/* The program's handler: it responds now or later. */
void serving_handle_request(struct process *process, const struct selkie_node_message *request);

/* Draws whether a handler fails. */
bool serving_draw_rejection(struct world *world);

#endif
