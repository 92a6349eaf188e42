/* Who is responsible for a key. selkie/node.h includes this file.
 *
 * Each key belongs to one member, and all members that know the same members find the same one, without asking. A member
 * that joins or fails changes only the owners of its own share of the keys, and a suspect one keeps its keys:
 *
 *     struct selkie_inet owner;
 *     if (selkie_node_owners(node, "user:42", 7, "service=cache", &owner, 1) == 1)
 *
 * selkie_node_send_to_owner (selkie/messages.h) sends a message there. */
#ifndef SELKIE_OWNERS_H
#define SELKIE_OWNERS_H

#include "selkie/inet.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;

/* Most owners of a key that can be asked for. */
#define SELKIE_NODE_OWNERS_MAX 16u

/* Writes the addresses of up to `most` members that a key belongs to: the owner, and then those that take over from it,
 * in this order. Returns how many, at most SELKIE_NODE_OWNERS_MAX. This node can be one of them.
 *
 * `among` says which members can own keys. Pass the same everywhere:
 *   service=web   members with this service, while it passes its checks and is not draining
 *   role=cache    members with this tag
 *   role          members with this tag, whatever its value
 *   NULL          all members
 *
 * Members that take messages come before those that take none, such as agents. The tag `weight` of a member, 0 to 100,
 * says how large its share is, compared with the others. Without it, that is 1. */
SELKIE_API size_t selkie_node_owners(const selkie_node *node, const void *key, size_t key_size, const char *among,
                                     struct selkie_inet *owners, size_t most);

/* The same for a job that agents run, as `selkie run` does: programs that take messages cannot own it, and neither can
 * agents of 86b5a87. *alive becomes the number of members that are alive and can own it, for a quorum. */
SELKIE_API size_t selkie_node_job_owners(const selkie_node *node, const void *job, size_t job_size, const char *among,
                                         struct selkie_inet *owners, size_t most, size_t *alive);

#ifdef __cplusplus
}
#endif
#endif
