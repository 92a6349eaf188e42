/* Whether a member currently wants new work (P37.6). Messages can be sent to the *owner* of a key, and a member that is
 * stalled, leaving or impaired says so in its data, so that other members are preferred as owners. */
#ifndef SELKIE_NODE_MEMBERS_AVAILABILITY_H
#define SELKIE_NODE_MEMBERS_AVAILABILITY_H

#include "node/members/tags.h"

/* Returns the availability of the member at this address, which may be this node. An unknown member is AVAILABLE. */
enum availability availability_of(const selkie_node *node, const struct selkie_inet *address);

/* Publishes any value but AVAILABILITY_IMPAIRED: see tags_set_impaired. Returns 0, TOO_LARGE or NO_MEMORY. */
int availability_publish(selkie_node *node, enum availability availability);

/* Returns true while this node publishes that it has stalled or is leaving. */
bool availability_is_suspended(const selkie_node *node);

#endif
