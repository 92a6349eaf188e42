/* The invariants of the peers. Each process keeps four sets from host.changed, as a user would: by address and by name,
 * and with each of the two recipes of the manual.
 *
 *   peers-listed      selkie_node_next_peer lists exactly the members of each set by address whose data has arrived,
 *                     with the same generation, status and data. Each has a name. A member enters or leaves the list
 *                     only with a change.
 *   peers-by-name     Each set by name has the names of the set by address, and for each name a peer with that name. A
 *                     name may be missing only until the node has caught up after failed allocations.
 *   peers-true        After the faults, all sets have exactly the other running processes, with their current data.
 *   peers-whole-tags  No change shows only one of two tags that were set together.
 *   peers-name-with-tags  No change has a name without the tag or the service that was set with it. Unless the host
 *                     wants moves, no change of a peer that has a name lacks it. */
#ifndef NODE_SWARM_CHECK_PEERS_H
#define NODE_SWARM_CHECK_PEERS_H

#include "basics.h"

enum recipe { RECIPE_STATUS, RECIPE_KIND, RECIPE_COUNT };

struct peer_entry {
    uint64_t key;
    uint64_t name_hash; /* 0: it has no name */
    uint64_t generation, tags_hash, data_hash;
    unsigned address;
    bool has_tags;
    bool is_former_name; /* another name has appeared at its address, which is the one exception */
};

struct peer_set {
    unsigned count;
    struct peer_entry entries[ADDRESSES_MAX];
};

struct peer_view {
    struct peer_set by_address[RECIPE_COUNT], by_name[RECIPE_COUNT];
    uint64_t joined_without_data; /* a bit for each address whose changes have all come before its data */
    uint64_t listed;              /* a bit for each address in the list, at the last check */
    uint64_t changed_since_list;  /* a bit for each address that has had a change since then */
    uint64_t lacks_name_since_us; /* 0: the sets by name are complete */
};

/* Gives two tags the same value, in one call. */
int peers_set_tag_pair(selkie_node *node, uint32_t value);

/* Sets a tag whose value is the name of the process's member. */
int peers_tag_name(const struct process *process);

void peers_on_change(struct process *process, enum selkie_node_change change, const struct selkie_node_member *member);
void peers_check_process(struct process *process);
void peers_check_settled(struct world *world);

#endif
