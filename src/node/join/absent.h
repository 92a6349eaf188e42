/* Members of the run before that do not come back. After a restart of all agents nobody knows them, so nobody would
 * notice that they are missing. A node lists them as failed, with the names and tags of its snapshot.
 *
 * If only this node restarted, they may have left meanwhile. So it first asks some members
 * (transport/who.h). */
#ifndef SELKIE_NODE_JOIN_ABSENT_H
#define SELKIE_NODE_JOIN_ABSENT_H

#include "node/transport/who.h"

/* The node has read its snapshot: give the members time to come. */
void absent_init(selkie_node *node);

/* Follows the engine: once it knows others, they know who is there. */
void absent_notify(selkie_node *node, const struct selkie_notification *notification);

/* An answer of transport/who.h came. Returns false if it is none to a question whether a member left. */
bool absent_receive(selkie_node *node, const struct who_answer *answer);

/* The deadline: ask for those that did not come, and then list them. */
void absent_list(selkie_node *node);

#endif
