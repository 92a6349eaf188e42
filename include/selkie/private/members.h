/* What the node knows about its members beyond selkie_node_next. */
#ifndef SELKIE_PRIVATE_MEMBERS_H
#define SELKIE_PRIVATE_MEMBERS_H

#include "selkie/node.h"

/* What has become of a member, as this node sees it. */
enum selkie_standing {
    SELKIE_STANDING_NONE,   /* the table has no row for it */
    SELKIE_STANDING_ABSENT, /* only the snapshot has it, and it had not left */
    SELKIE_STANDING_ALIVE,
    SELKIE_STANDING_SUSPECT,
    SELKIE_STANDING_FAILED,
    SELKIE_STANDING_LEFT,
    SELKIE_STANDING_FORCED_OUT, /* it had failed here, and was then marked as left */
    SELKIE_STANDING_REVOKED,    /* it is down without having left, and its certificate is revoked */
    SELKIE_STANDING_FORGOTTEN,  /* it is disposable, and has been down for its time. It may still be running */
    SELKIE_STANDING_REPLACED    /* it had failed, and a later member has its name */
};

/* Where the data of a member comes from. */
enum selkie_source {
    SELKIE_SOURCE_GOSSIP,           /* it has none: we have only heard of it as down */
    SELKIE_SOURCE_THIS_RUN,         /* it has been active in this run. Its data, if any, is the latest that we have */
    SELKIE_SOURCE_SNAPSHOT,         /* it has not returned, and is listed with the data of the snapshot */
    SELKIE_SOURCE_CHANGED_SNAPSHOT, /* the same, but another member saw it fail with other data (P33.14) */
    SELKIE_SOURCE_EXPIRED_SNAPSHOT  /* the same, but it has been gone for a long time (P33.14) */
};

static inline bool selkie_standing_is_live(enum selkie_standing standing) {
    return standing == SELKIE_STANDING_ALIVE || standing == SELKIE_STANDING_SUSPECT;
}

static inline bool selkie_source_is_snapshot(enum selkie_source source) {
    return source >= SELKIE_SOURCE_SNAPSHOT;
}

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
