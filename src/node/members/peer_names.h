/* The changes that follow from names. These functions wrap the transitions of peer_transitions.h by which a member
 * gets a name or gives it up, and add the reports about other members with that name (P31.50, P31.70). */
#ifndef SELKIE_NODE_MEMBERS_PEER_NAMES_H
#define SELKIE_NODE_MEMBERS_PEER_NAMES_H

#include "selkie/node.h"

/* Reports JOINED, RESTARTED or UPDATED. Failed members that this member replaces are forgotten first. If it has our own
 * name, NAME_TAKEN follows. */
void peer_names_report(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member);

/* Reports that a live member has our name. */
void peer_names_report_taken(selkie_node *node, const struct selkie_member *member);

/* Reports LEFT or FAILED. */
void peer_names_end(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member);

/* Reports a failure. If a live member with the same name replaces the failed member, the program has restarted at
 * another address. A host that wants moves then gets MOVED. Other hosts get FAILED and FORGOTTEN for the old address,
 * and UPDATED for the new one. */
void peer_names_fail_or_move(selkie_node *node, const struct selkie_member *member);

/* Reports FORGOTTEN. */
void peer_names_forget(selkie_node *node, const struct selkie_member *member);

#endif
