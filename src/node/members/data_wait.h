/* The wait for the data of a member that has joined or restarted. Its name and tags arrive a moment after the member
 * itself, and JOINED or RESTARTED is to have them. This file decides what the host hears until then.
 *
 * A host relies on a peer's name and tags together. So until the data of a restarted peer arrives, the host *sees the
 * previous run*: each change has the generation, name and tags of the run that the host knows (P31.69).
 *
 * That does not hold for a member that is no peer, nor for any member if the host wants moves, as the agent does. Such
 * a member may get an *early start*: JOINED or RESTARTED for the new run, without its data (P31.46). The change then
 * has no name and tags, or those of the member that last went down at this address.
 *
 *   during the wait   the host sees the previous run          otherwise
 *   the data arrives  RESTARTED                               JOINED or RESTARTED
 *   it is suspected   SUSPECTED                               early start and SUSPECTED, if the host knows it as alive
 *   it refutes that   nothing, and the wait begins again      nothing
 *   it goes down      FAILED or LEFT                          early start, and FAILED or LEFT
 *   it restarts       nothing, and the wait goes on           nothing, and the wait goes on
 *   the wait ends     SUSPECTED, if not yet, and FAILED       early start
 *
 * The wait lasts 10 s. If the host sees the previous run, a peer that does not keep restarting gets more time: the
 * host's failed_after_us, and for as long as it is suspect. If it restarts after the 10 s, it gets 2 s more.
 *
 * After the FAILED of the last row, the member is still active. Its latest run joins like a new member: when its data
 * arrives, or when it has run for 10 s and is not suspect. Until then it is in the state CRASH_LOOP, and we report
 * nothing about it.
 *
 * With credentials, a member that lacks valid signed data is *withdrawn*: it is kept from the host until such data
 * arrives (P41.5). */
#ifndef SELKIE_NODE_MEMBERS_DATA_WAIT_H
#define SELKIE_NODE_MEMBERS_DATA_WAIT_H

#include "selkie/node.h"

/* Call this for each member that becomes active or restarts. Postpones its report, and arms DEADLINE_CHANGES. */
void data_wait_begin(selkie_node *node, const struct selkie_member *member);

/* These handle the engine's notifications about a member whose data we wait for. */
void data_wait_on_data(selkie_node *node, const struct selkie_member *member);
void data_wait_on_suspicion(selkie_node *node, const struct selkie_member *member);
void data_wait_on_refutation(selkie_node *node, const struct selkie_member *member);
void data_wait_on_down(selkie_node *node, const struct selkie_member *member);

/* Makes up for the changes of such a member that have fallen into a gap. */
void data_wait_after_gap(selkie_node *node, const struct selkie_member *member);

/* Reports the members whose data has not arrived in time, and sets the deadline for those that still wait. */
void data_wait_end_overdue(selkie_node *node);

/* Returns true if a change must not show this member yet. A host that stores the member of each change would get a run
 * that has not joined, perhaps with the name of a former member at that address. */
bool data_wait_hides(const selkie_node *node, const struct selkie_member *member);

/* Withdraws a member that lacks valid signed data. If the host knows the member, reports FORGOTTEN, and before it
 * FAILED if the host knows the member as live. The member's slot must be reserved. */
void data_wait_withdraw(selkie_node *node, const struct selkie_member *member);

/* Call this when our credential has changed, and with it perhaps whether the member needs signed data. Withdraws the
 * member if it now lacks such data. If we wait for its data, arms the timer that ends the wait instead. */
void data_wait_review(selkie_node *node, const struct selkie_member *member);

#endif
