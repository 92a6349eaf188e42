/* Which change is due: these functions compare a member with what the host knows of it, and report the difference. The
 * kind of change follows from that difference alone, so it is also right after a gap. Call them only for a member whose
 * data we do not wait for (data_wait.h). */
#ifndef SELKIE_NODE_MEMBERS_PEER_DIFF_H
#define SELKIE_NODE_MEMBERS_PEER_DIFF_H

#include "selkie/node.h"

/* A new name or new tags give UPDATED, which also covers the services. New services alone give SERVICES. A change of
 * impairment has its own report (P44.9). Unchanged data often arrives again, for example after a partition, and is not
 * reported (P31.47, P31.48). */
void peer_diff_report_data(selkie_node *node, const struct selkie_member *member);

/* Reports JOINED, RESTARTED or the member's data, and then its status. JOINED and RESTARTED always show the member as
 * alive, and a suspicion follows as a change of its own. The member is active, or it went down during the wait for its
 * data, and the caller reports that next. */
void peer_diff_report_active(selkie_node *node, const struct selkie_member *member);

/* Reports a member that is down as left or as failed. A revoked member counts as having left (P41.9). A member
 * without valid signed data is only reported if the host knows its address as active. */
void peer_diff_report_down(selkie_node *node, const struct selkie_member *member);

#endif
