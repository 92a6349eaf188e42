/* The node's table of members. It has one *row* for each address that the engine or the snapshot knows, and reports
 * each change of a row. Only selkie's own programs see the table; other programs see the members that it lists. */
#ifndef SELKIE_PRIVATE_MEMBERS_H
#define SELKIE_PRIVATE_MEMBERS_H

#include "selkie/node.h"
#include "selkie/private/census.h"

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

/* Where our knowledge of a member comes from. */
enum selkie_source {
    SELKIE_SOURCE_GOSSIP,   /* we have only heard of it as down, and so have no data */
    SELKIE_SOURCE_THIS_RUN, /* it has been active in this run. Its data, if we have any, is the latest at its address */

    /* The snapshot has it, and it has not returned. Gossip can name a member that is gone, even as alive. So only its
     * data or a later generation counts as a return. */
    SELKIE_SOURCE_AWAITED,          /* it may yet return, so programs do not get the data of the snapshot */
    SELKIE_SOURCE_SNAPSHOT,         /* it is down, and has the data of the snapshot */
    SELKIE_SOURCE_CHANGED_SNAPSHOT, /* the same, but another member saw it fail with other data (P33.14) */
    SELKIE_SOURCE_EXPIRED_SNAPSHOT  /* the same, but it has been gone for a long time (P33.14) */
};

struct selkie_row {
    struct selkie_inet identity;
    enum selkie_standing standing;
    enum selkie_source source;
    enum selkie_member_kind kind;
    bool is_listed;                       /* selkie_node_find finds it. With credentials, that needs its signed data */
    bool has_data;                        /* it is live, and the data of its current process has arrived */
    bool has_name;                        /* programs get a name for it */
    bool lacks_store;                     /* by that data, it has no store or no right to read it */
    bool was_alive;                       /* the snapshot of the previous run has it as alive */
    uint16_t data_size;                   /* with has_data */
    uint32_t slot;                        /* in the engine, or SELKIE_NO_SLOT */
    uint32_t record_digest, record_state; /* see selkie/private/agent.h */
    int64_t since_us;         /* when it got its status, which can be before the host's clock began; 0: not known */
    uint64_t forget_after_us; /* how soon it is forgotten once it is down; 0: it is not disposable */
};

static inline bool selkie_standing_is_live(enum selkie_standing standing) {
    return standing == SELKIE_STANDING_ALIVE || standing == SELKIE_STANDING_SUSPECT;
}

static inline bool selkie_source_is_snapshot(enum selkie_source source) {
    return source >= SELKIE_SOURCE_SNAPSHOT;
}

static inline bool selkie_row_is_listed_as_failed(const struct selkie_row *row) {
    return row->is_listed && row->standing == SELKIE_STANDING_FAILED;
}

static inline bool selkie_row_is_listed_as_left(const struct selkie_row *row) {
    return row->is_listed && !selkie_standing_is_live(row->standing) && row->standing != SELKIE_STANDING_FAILED;
}

/* Returns true for a live member that programs do not see: with credentials, until its signed data arrives. */
static inline bool selkie_row_is_unverified(const struct selkie_row *row) {
    return !row->is_listed && selkie_standing_is_live(row->standing);
}

/* Returns for how long the member has been down. Returns 0 if it is live or if that time is not known, and UINT64_MAX
 * if what the snapshot says about it is outdated. */
static inline uint64_t selkie_row_failure_age(const struct selkie_row *row, uint64_t now_us) {
    if (row->source == SELKIE_SOURCE_CHANGED_SNAPSHOT || row->source == SELKIE_SOURCE_EXPIRED_SNAPSHOT) {
        return UINT64_MAX;
    }
    return selkie_standing_is_live(row->standing) || row->since_us == 0 ? 0 : now_us - (uint64_t)row->since_us;
}

/* ---- Following the table ---- */

/* All of it is valid during the callback, until that calls a function that changes the node. */
struct selkie_row_change {
    enum selkie_standing former_standing; /* in the previous report of this row; NONE: the row is new */
    enum selkie_source former_source;
    struct selkie_row row;                           /* as it is now. With the standing NONE, it is gone */
    const struct selkie_node_member *member;         /* as it is now; NULL if programs do not see it */
    const struct selkie_credential_info *credential; /* in its data, or NULL */

    /* What host.changed gets next, or NULL if programs hear nothing of this change. The row may have changed again
     * since. For MOVED, it is the row of the former address. */
    const struct selkie_node_member *reported;
    enum selkie_node_change kind;
};

typedef void selkie_row_cb(void *ctx, const struct selkie_row_change *change);

/* Sets the callback, or removes it (NULL). It gets all rows before this call returns. Never call it in a callback.
 * Several changes of a row within one call can give one report, but none is lost for lack of memory. This node has no
 * row, so the row at its address is that of another process. */
SELKIE_API void selkie_node_follow_rows(selkie_node *node, selkie_row_cb *row_changed, void *ctx);

/* ---- Reading the table ---- */

/* Returns the row at this address, which has the standing NONE if there is none. Our own address gives this node. */
SELKIE_API struct selkie_row selkie_node_row(const selkie_node *node, const struct selkie_inet *address);

/* Like selkie_node_next and selkie_node_find, but also for absent members, whose status is FAILED. A member that has
 * not returned has the name and the tags of the snapshot. */
SELKIE_API bool selkie_node_next_known(const selkie_node *node, struct selkie_cursor *cursor,
                                       struct selkie_node_member *member);
SELKIE_API bool selkie_node_find_known(const selkie_node *node, const struct selkie_inet *address,
                                       struct selkie_node_member *member);

/* Returns true while a member of the snapshot has not returned, left or failed. An agent awaits no program without
 * instances or votes. */
SELKIE_API bool selkie_node_awaits_absent(const selkie_node *node);

/* Iterates over those members, and describes them as selkie_node_next_known does, but with the saved instances. */
SELKIE_API bool selkie_node_next_awaited(const selkie_node *node, struct selkie_cursor *cursor,
                                         struct selkie_node_member *member);

/* Returns how often a failed member has come back under its name. The engine knows no names, so its counter
 * members_flapped also counts another machine that gets the address. */
SELKIE_API uint64_t selkie_node_flap_count(const selkie_node *node);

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
