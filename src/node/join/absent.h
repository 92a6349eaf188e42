/* Members of the previous run that do not come back. After a restart of the whole cluster nobody knows them, so nobody
 * would notice that they are missing. The node lists them as failed, with the names and tags from its snapshot.
 *
 * If only this node has restarted, they may have left in the meantime. So it first asks a few members
 * (transport/who.h). */
#ifndef SELKIE_NODE_JOIN_ABSENT_H
#define SELKIE_NODE_JOIN_ABSENT_H

#include "node/transport/who.h"

/* Starts the grace period. Call it after the snapshot has been read. */
void absent_init(selkie_node *node);

/* Follows the engine: the grace period is shorter once the cluster is found, because its members know who is alive. */
void absent_notify(selkie_node *node, const struct selkie_notification *notification);

/* Handles Me. Returns false if its token is not that of this module. */
bool absent_receive(selkie_node *node, const struct who_answer *answer);

/* Handles DEADLINE_ABSENT. */
void absent_run(selkie_node *node);

#endif
