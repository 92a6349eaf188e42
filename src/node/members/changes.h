/* The queue of membership changes for the host. They are delivered after the engine has returned, so that the host may
 * call the node from its callback.
 *
 * A member that joins or restarts is reported once its name and tags have arrived, which takes a moment longer.
 *
 * If there is no memory to queue a change, the node later reconciles: it reports how each member differs from what the
 * host knows.
 *
 * A change is *reported* once it is queued. The *labels* of a member are its name, tags and certified name. A *gap* is
 * a change that was dropped for lack of memory. With credentials, a member that lacks valid signed data is *withdrawn*:
 * it is kept from the host until such data arrives. */
#ifndef SELKIE_NODE_MEMBERS_CHANGES_H
#define SELKIE_NODE_MEMBERS_CHANGES_H

#include "selkie/node.h"

struct change {
    enum selkie_node_change change;
    struct selkie_node_member member;
    void *strings; /* of `member` */
    size_t strings_size;
};

/* The status that the host knows: an enum selkie_member_status plus 1, so that 0 is left for an unknown member. */
enum {
    REPORTED_NOTHING,
    REPORTED_ALIVE = 1 + SELKIE_MEMBER_ALIVE,
    REPORTED_SUSPECT = 1 + SELKIE_MEMBER_SUSPECT,
    REPORTED_FAILED = 1 + SELKIE_MEMBER_FAILED
};

/* What the host knows about a member. */
struct reported_member {
    unsigned status;      /* REPORTED_NOTHING, REPORTED_ALIVE, ... */
    uint32_t labels_hash; /* of its name and tags */
    uint32_t services_hash;
    uint64_t generation;
    bool is_impaired;
    bool waits_for_data; /* it has joined or restarted, which is reported when its data arrives */
    bool is_inherited;   /* `status` is what the snapshot says: this run has reported nothing about it */
    uint64_t waits_since;
};

struct changes {
    struct change *items;
    size_t first, end; /* of the queued items */
    uint32_t capacity;
    bool has_gaps;            /* changes were dropped for lack of memory */
    bool is_self_impaired;    /* as the host knows it */
    uint64_t data_arrived_at; /* when awaited data last arrived */
};

/* Handles a notification of the engine: queues the change for the host. A member that joins or restarts (RENAME) first
 * waits for its data, and suspicions of it are not reported during that wait. */
void changes_notify(selkie_node *node, const struct selkie_notification *notification);

/* Adds a member of the previous run that has not come back. `is_unreported`: the host still knew it as alive. */
void changes_add_absent(selkie_node *node, const struct selkie_member *member, bool is_unreported);

/* The member has no valid data (P41.5). If the host knows it, reports it as failed and forgotten. */
void changes_withdraw(selkie_node *node, const struct selkie_member *member);

/* Returns true if the member has no valid data, and the host does not know its address as active (P41.5). */
bool changes_is_hidden(const selkie_node *node, const struct selkie_member *member);

/* Whether the member needs signed data may have changed. */
void changes_review(selkie_node *node, const struct selkie_member *member);

/* Handles DEADLINE_CHANGES: reports members whose data has not arrived, and reconciles after dropped changes. */
void changes_run(selkie_node *node);

/* Handles DEADLINE_NAME: a member with our name that is still alive by now cannot be our own previous process. */
void changes_check_name(selkie_node *node);

/* Delivers the next change. Returns false if there is none. */
bool changes_deliver(selkie_node *node);

void changes_free(selkie_node *node);

#endif
