/* What the checkers cannot see through the API. It is a file of its own because the node's names clash with ours. */
#ifndef NODE_SWARM_INSIDE_H
#define NODE_SWARM_INSIDE_H

#include "selkie/private/members.h"

/* Returns the memory of the payloads that wait for handshakes. */
size_t inside_waiting_bytes(const selkie_node *node);

/* Returns the number of sessions whose Hello the node has answered, and which no datagram has confirmed. */
size_t inside_unconfirmed_sessions(const selkie_node *node);

/* Returns the value of section 3 by which the node ranks this member. */
unsigned inside_availability(const selkie_node *node, const struct selkie_inet *address);

/* Returns true if the node has found the certificate of the member in this slot revoked. */
bool inside_is_revoked(const selkie_node *node, uint32_t slot);

/* Returns the size of the table of members. */
size_t inside_row_count(const selkie_node *node);

/* Returns true if the table has a row with this identity, standing and source. */
bool inside_has_row(const selkie_node *node, const struct selkie_row *row);

/* Call it when the node has just been elected. Returns true if, in each list of its voter set, the ID of a held seat
 * has voted for it. */
bool inside_has_won_with_holders(const selkie_node *node, const char *election);

/* Returns true until the node has made up for failed allocations. */
bool inside_has_gaps(const selkie_node *node);

#endif
