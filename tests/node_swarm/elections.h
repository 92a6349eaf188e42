/* The elections: their plan, the program that takes part in them, and the operators who disturb them.
 *
 * The program is a supervisor. It starts work when it is told that it leads, and the work goes on, even if the process is
 * paused or killed, until the program has stopped it or the lease that it read last has ended. */
#ifndef NODE_SWARM_ELECTIONS_H
#define NODE_SWARM_ELECTIONS_H

#include "basics.h"

/* Every run has the PLAIN election. It has no service, priorities, stop timeout or long lease, and faults.c makes its
 * voters leave it. */
enum { PLAIN = 0, ELECTIONS_MAX = 3 };

struct plan;

struct election_plan {
    uint64_t voters; /* a set of machines */
    uint32_t quorum;
    uint32_t priorities[MACHINES_MAX];
    bool has_service;
    uint64_t stop_within_us, stop_timeout_us; /* 0: the work stops at once */
};

/* The elections of a run, of which the first is PLAIN. */
struct elections_plan {
    unsigned count;
    struct election_plan of[ELECTIONS_MAX];
    uint64_t disturb_every_us;
};

/* Reasons why a program wants its voter not to lead. */
enum hindrance { HINDRANCE_SUSPENDED, HINDRANCE_LEFT, HINDRANCE_FAILING, HINDRANCE_DRAINING, HINDRANCE_COUNT };

/* What the program of one process does in one election. */
struct participation {
    uint64_t hindrances; /* a set */
    uint32_t priority;
    unsigned failures;
    uint64_t work_term;           /* 0: no work runs */
    uint64_t work_until_local_us; /* the end of the lease that the program read last */
    uint64_t work_until_us;       /* the same in real time, for when the process has ended */
};

const char *elections_name(unsigned election);

void elections_draw(struct plan *plan);
void elections_print(const struct plan *plan);

/* The precondition of the leader's safety. A machine is one voter, whatever addresses its processes have. */
bool elections_have_majority_quorum(const struct plan *plan, unsigned election);

/* A process has started. */
void elections_join(struct process *process);

/* Applies the voters and the quorum of the plan, and the machine's lease, to a process without faults. */
void elections_reload(struct process *process, unsigned election);

void elections_on_notification(struct process *process, const struct selkie_node_election *given);

/* Schedules the operators, who undo everything by the end of the faults. */
void elections_start(struct world *world);

/* In the settled cluster: changes priorities, which must have no effect, and hands over the last election. */
void elections_call_calmly(struct world *world);

#endif
