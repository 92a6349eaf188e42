/* The invariants of the node's table of members.
 *
 *   rows-mirrored  A list that is kept from the reports of rows alone equals the table after every call, also when
 *                  allocations fail. Each report begins where the previous report of its row has ended.
 *   rows-true      Each row agrees with the engine and with the member list of programs. A member of the engine may
 *                  lack its row only until the node has caught up after failed allocations. */
#ifndef NODE_SWARM_CHECK_ROWS_H
#define NODE_SWARM_CHECK_ROWS_H

#include "basics.h"
#include "selkie/private/members.h"

struct row_mirror {
    struct selkie_row *items;
    size_t count, capacity;
    selkie_row_cb *next; /* gets each report afterwards; may be NULL */
    void *next_context;
};

/* Begins the list anew. */
void mirror_start(struct process *process, selkie_row_cb *next, void *next_context);

/* The first compares the states, and the second all fields. */
void mirror_check_call(struct process *process);
void mirror_check_process(struct process *process);

void mirror_free(struct process *process);

#endif
