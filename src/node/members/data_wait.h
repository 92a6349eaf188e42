/* The wait for the data of a member that has joined or restarted. Its name and tags arrive a moment after the member
 * itself, and JOINED or RESTARTED is to have them (P31.46). This file decides what the host hears until then.
 *
 * With credentials, a member that lacks valid signed data is *withdrawn*: it is kept from the host until such data
 * arrives (P41.5). */
#ifndef SELKIE_NODE_MEMBERS_DATA_WAIT_H
#define SELKIE_NODE_MEMBERS_DATA_WAIT_H

#include "selkie/node.h"

/* Postpones the report of a member until its data arrives, and arms DEADLINE_CHANGES. */
void data_wait_begin(selkie_node *node, const struct selkie_member *member);

/* These handle the engine's notifications about a member whose data we wait for. */
void data_wait_on_data(selkie_node *node, const struct selkie_member *member);
void data_wait_on_suspicion(selkie_node *node, const struct selkie_member *member);
void data_wait_on_down(selkie_node *node, const struct selkie_member *member);

/* Reports the members whose data has not arrived in time, and sets the deadline for those that still wait. */
void data_wait_end_overdue(selkie_node *node);

/* Returns true if a change must not show this member yet. A host that stores the member of each change would get a run
 * that has not joined, perhaps with the name of a former member at that address. */
bool data_wait_hides(const selkie_node *node, const struct selkie_member *member);

/* Withdraws a member that lacks valid signed data. If the host knows the member, reports it as failed, unless it
 * already is, and then as forgotten. The member's slot must be reserved. */
void data_wait_withdraw(selkie_node *node, const struct selkie_member *member);

/* Call this when our credential has changed, and with it perhaps whether the member needs signed data. Withdraws the
 * member if it now lacks such data. If we wait for its data, arms the timer that ends the wait instead. */
void data_wait_review(selkie_node *node, const struct selkie_member *member);

#endif
