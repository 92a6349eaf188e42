/* Tells the other voters of a stop, or of a drop of missing voters (P36.48). own_record.h has the state.
 *
 *     stop --> the snapshot is stored --> a Release with the record, every 100 ms --> all have replied, or 1 s is over
 *
 * The stop is stored first, because a crash would otherwise bring back an ID that the others no longer wait for. */
#ifndef SELKIE_NODE_LEADER_ANNOUNCEMENT_H
#define SELKIE_NODE_LEADER_ANNOUNCEMENT_H

#include "node/leader/wire.h"

struct election;

/* Returns true until the other voters have replied to our announcement, or we have given up. */
bool announcement_is_pending(const selkie_node *node, const struct election *election);

/* Call it for each reply, which may answer our announcement. */
void announcement_count_reply(const selkie_node *node, struct election *election, const struct leader_reply *reply);

/* At the end of a call: sends the announcement if that is due. */
void announcement_deliver(selkie_node *node, struct election *election);

#endif
