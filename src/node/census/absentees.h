/* Which members of the previous run have not returned. join/absent.h defines the terms, and has the wait for them. */
#ifndef SELKIE_NODE_CENSUS_ABSENTEES_H
#define SELKIE_NODE_CENSUS_ABSENTEES_H

#include "node/members/slots.h"
#include "node/snapshot/remembered.h"

/* Returns true if a member of the snapshot has not returned, and the engine does not have it as active. */
bool absentee_is_absent(const selkie_node *node, const struct remembered *member);

/* Returns true if gossip has named a member of the snapshot without its data, and the member is suspect. It is probably
 * gone too, but the engine has it as active until the suspicion ends. */
bool absentee_is_suspect(const selkie_node *node, const struct remembered *member);

/* Returns true if all that this node knows about a member that is down comes from its snapshot. */
bool absentee_is_only_from_snapshot(const selkie_node *node, const struct member_history *history);

/* Returns true if a member of the snapshot has not returned, and still may. That includes a member that we have already
 * listed as failed, unless it has been gone for a long time. */
bool absentee_is_expected_back(const selkie_node *node, const struct remembered *member);

/* Returns true if a member of the snapshot is expected back, and its name is not in use at another address. */
bool absentee_is_missed(const selkie_node *node, const struct remembered *member);

/* Returns true for a suspect member of the snapshot that only gossip has named in this run. It is probably gone. */
bool absentee_is_only_suspected(const selkie_node *node, const struct selkie_member *member);

#endif
