/* The leader of the cluster. selkie/node.h includes this file.
 *
 * A cluster has one leader, or none. It is one of the members that were told that they can lead, and stays the leader
 * until it fails or leaves:
 *
 *     selkie_node_set_can_lead(node, true, 2);
 *     ...
 *     static void on_leader(void *ctx, const struct selkie_node_leader *leader) {
 *         if (leader != NULL && leader->is_self)
 *             start_work(leader->term);
 *         else
 *             stop_work();
 *     }
 *
 * For a moment there can be two leaders, for example after a pause of the process or without a quorum. So pass the term
 * to what the leader writes to, and let that refuse lower ones: docs/programs.md shows how. */
#ifndef SELKIE_LEADER_H
#define SELKIE_LEADER_H

#include "selkie/inet.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;

struct selkie_node_leader {
    size_t struct_size;
    struct selkie_inet address; /* and the generation */
    bool is_self;               /* this node leads */
    uint64_t term;              /* a number that is higher each time that somebody becomes the leader. Below 2^53 */

    /* Room for later fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* Lets this node lead, or no longer. With a quorum, it leads only while so many members that can lead answer it, itself
 * included: more than half of them, so that the smaller part of a divided network has no leader. 0: it leads no matter
 * how many. Pass the same quorum everywhere. TOO_LARGE: name, tags and services leave no room for the term, 10 bytes.
 * LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_set_can_lead(selkie_node *node, bool can_lead, uint32_t quorum) SELKIE_CHECK;

/* Returns the leader, also on nodes that cannot lead. Returns false and leaves *leader unchanged if there is none, or
 * if this node does not know it yet. */
#define selkie_node_leader(node, leader) selkie_node_leader_((node), (leader), sizeof *(leader))
SELKIE_API bool selkie_node_leader_(const selkie_node *node, struct selkie_node_leader *leader, size_t struct_size);

/* Returns how many members that are alive can lead, with this one. */
SELKIE_API uint32_t selkie_node_leader_candidates(const selkie_node *node);

#ifdef __cplusplus
}
#endif
#endif
