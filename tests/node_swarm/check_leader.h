/* The invariants of leader election.
 *
 *   leader-lease         With a majority quorum, two processes never lead at the same moment of real time. A process
 *                        leads whenever selkie_node_leader would say so, also while it is paused.
 *   leader-terms         With a majority quorum, each leadership has a higher term than all before it, as long as all
 *                        snapshots or all wall clocks were right. A leader may regain its term if nobody led since.
 *   leader-notified      host.leader reports every change of selkie_node_leader, and nothing else.
 *   leader-elected       After the faults, exactly one process leads, and all know it and its term.
 *   leader-highest-term  That term is the highest.
 *   leader-stable        In a settled cluster, messages and changes of tags and services cause no notification. */
#ifndef NODE_SWARM_CHECK_LEADER_H
#define NODE_SWARM_CHECK_LEADER_H

#include "basics.h"

/* What one process knows. */
struct leader_view {
    struct selkie_node_leader notified; /* term 0: nobody leads */
    uint64_t highest_term;              /* that it was told of, or asked for */
    uint64_t leading_term;              /* when it was last checked; 0: it did not lead */
};

struct leader_history {
    const struct process *latest; /* the last process that began to lead */
    uint64_t highest_term;
    bool snapshot_was_wrong, wall_clock_was_wrong;
};

void leader_on_notification(struct process *process, const struct selkie_node_leader *given);

/* selkie_node_raise_term has succeeded. */
void leader_on_raised_term(struct process *process, uint64_t term);

/* Checks a process after a call. A lease can only begin in a call, so this finds every overlap. */
void leader_check_process(struct process *process);

/* Checks a process between calls: it must have asked to be woken when its lease ends. */
void leader_check_idle_process(struct process *process);

void leader_check_settled(struct world *world);

#endif
