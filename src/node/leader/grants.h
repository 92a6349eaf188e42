/* Who has granted our rounds, and whether those voters are a quorum (P36.18, P36.51 to P36.53). round.h only counts
 * the replies. The voter set needs to know who sent them, and the leader also needs those that come after a round is
 * won. */
#ifndef SELKIE_NODE_LEADER_GRANTS_H
#define SELKIE_NODE_LEADER_GRANTS_H

#include "node/leader/wire.h"

struct election;

/* The latest grant of another voter. */
struct grant {
    struct supporter voter;
    uint32_t slot;
    uint64_t asked_at; /* the start of its round */
    bool is_in_round;  /* that round is the latest */
    bool commits;      /* the voter has also stored our version, and its vote lasts as long as our lease */
};

struct grants {
    uint32_t count;
    struct grant items[SUPPORTERS_MAX - 1];
};

#define FOR_EACH_GRANT(grants, grant)                                                                                  \
    for (typeof(&(grants)->items[0]) grant = (grants)->items; grant < (grants)->items + (grants)->count; grant++)

void grants_start_round(struct election *election, enum request_type type);

/* Call it for each reply to the latest round, even if that round is closed. */
void grants_count_reply(const selkie_node *node, struct election *election, const struct leader_reply *reply);

/* A voter's record says that this ID has stopped. */
void grants_note_stop(const selkie_node *node, struct election *election, uint32_t id);

/* Handles a notification of the engine: forgets the grant of a member that is removed. */
void grants_notify(struct election *election, const struct selkie_notification *notification);

/* Returns true if the grant is less than a lease old, and its ID has not stopped. */
bool grant_is_recent(const selkie_node *node, const struct election *election, const struct grant *grant);

/* Returns the recent grant of the member in this slot, or NULL. */
const struct grant *grants_find_recent(const selkie_node *node, const struct election *election, uint32_t slot);

/* Returns the support of this node alone. */
struct support grants_own_support(const selkie_node *node, const struct election *election);

/* Returns true if this node and the voters that have granted the latest round are a quorum. */
bool grants_are_quorum(const selkie_node *node, const struct election *election);

/* Returns true if the grants of the latest round commit our version (P36.54). */
bool grants_commit_version(const selkie_node *node, const struct election *election);

#endif
