/* What the node knows about its members beyond selkie_node_next. */
#ifndef SELKIE_PRIVATE_MEMBERS_H
#define SELKIE_PRIVATE_MEMBERS_H

#include "selkie/node.h"

/* Returns true while a member of the snapshot has not returned, left or failed. An agent awaits no program without
 * instances or votes. */
SELKIE_API bool selkie_node_awaits_absent(const selkie_node *node);

/* Iterates over those members. Start with *offset 0. The name can be empty, and is valid as long as the node. */
SELKIE_API bool selkie_node_next_awaited(const selkie_node *node, size_t *offset, struct selkie_inet *address,
                                         const char **name);

/* Returns for how many microseconds the member at this address has been failed or left. The snapshot carries this age
 * across a restart, so the result can be greater than the time that host.now returns.
 *
 * Returns 0 if the member is unknown or active, or if the time of its failure is not known. Returns UINT64_MAX if the
 * member is known only from the snapshot, and that knowledge is outdated: another member has seen it with other data,
 * or it has been gone for a long time. */
SELKIE_API uint64_t selkie_node_failure_age(const selkie_node *node, const struct selkie_inet *address);

/* Returns how often a failed member has come back under its name. The engine knows no names, so its counter
 * members_flapped also counts another machine that gets the address. */
SELKIE_API uint64_t selkie_node_flap_count(const selkie_node *node);

/* Returns that time for the member at this address, or 0 if it has none or is a voter. */
SELKIE_API uint64_t selkie_node_forget_after(const selkie_node *node, const struct selkie_inet *address);

/* Returns true if another member is known at this address, and its data does not say that it is a program. */
SELKIE_API bool selkie_node_is_agent(const selkie_node *node, const struct selkie_inet *address);

/* Returns true if this node has forgotten the member with this address and name, or knows no such member although it
 * is not joining. Returns false if the member is known at another address. */
SELKIE_API bool selkie_node_has_forgotten(const selkie_node *node, const struct selkie_inet *address, const char *name);

/* Returns true if another agent at this address has left by itself, and was not in maintenance. Then sets *election,
 * unless that is NULL, to the first named election in which the agent voted and which has no voter now, or else to
 * NULL. The name is valid as long as the pointers of a member. */
SELKIE_API bool selkie_node_is_expected_back(const selkie_node *node, const struct selkie_inet *address,
                                             const char **election);

/* Returns true if another member at this address has failed or left, and voted in the election until then. Returns
 * false if it is revoked, or has restarted at another address. */
SELKIE_API bool selkie_node_was_voter(const selkie_node *node, const struct selkie_inet *address, const char *election);

#endif
