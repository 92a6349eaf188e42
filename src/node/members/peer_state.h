/* What the host knows of each other member. A *peer* is a member that the host
 * knows as live: it has got JOINED, and no LEFT or FAILED since (P31.68).
 *
 *            begin_wait           end_wait, join            begin_wait
 *     NONE ------------> JOINING ----------------> LISTED ------------> RESTARTING
 *      ^ ^                                          |  ^                  |    |
 *      | '------------------- end ------------------'  '---- end_wait ----'    | end, begin_crash_loop
 *      |                                                                       v
 *      '--------------------------------- end_wait ----------------------- CRASH_LOOP
 *
 * A member that joins without its data becomes UNLISTED instead of LISTED, until an update brings that data. Meanwhile,
 * its restarts lead to UNLISTED_RESTARTING and back. A restart is reported by an update, after end_wait.
 *
 * Only the functions of peer_transitions.h change a record. */
#ifndef SELKIE_NODE_MEMBERS_PEER_STATE_H
#define SELKIE_NODE_MEMBERS_PEER_STATE_H

#include "selkie/node.h"

enum peer_state {
    PEER_NONE,                /* no peer: the host does not know the member, or knows of its end */
    PEER_JOINING,             /* no peer yet: the member is active, and we wait for its data */
    PEER_LISTED,              /* a peer that selkie_node_next_peer lists */
    PEER_RESTARTING,          /* a listed peer with a new run, for whose data we wait */
    PEER_UNLISTED,            /* a peer that was reported without its data (P31.46) */
    PEER_UNLISTED_RESTARTING, /* the same with a new run, for whose data we wait */
    PEER_CRASH_LOOP,          /* no peer: it kept restarting, and was reported as failed. We still wait for its data */
};

/* The status that the host was last told, in this run or, according to the snapshot, in the previous one. */
enum reported_status { REPORTED_NOTHING, REPORTED_ALIVE, REPORTED_SUSPECT, REPORTED_DOWN };

/* The engine drops a member's data at a restart, before the restart is reported. So each peer has this copy. */
struct peer_labels {
    size_t size; /* of the allocation */
    const char *name, *tags, *services, *certified_name;
    char strings[];
};

struct peer_record {
    enum peer_state state;
    uint64_t waits_since_us; /* in the states that wait for data */

    /* The last report. */
    enum reported_status status;
    uint64_t generation;
    struct peer_labels *labels; /* NULL unless it is a peer */
    bool is_impaired;
    bool is_repeat_due; /* peer_repeat could not report it, and no change has brought its labels since */
};

static inline bool peer_is_listed(const struct peer_record *record) {
    return record->state == PEER_LISTED || record->state == PEER_RESTARTING;
}

/* Returns true for a peer, listed or not. */
static inline bool peer_is_known(const struct peer_record *record) {
    return peer_is_listed(record) || record->state == PEER_UNLISTED || record->state == PEER_UNLISTED_RESTARTING;
}

static inline bool peer_is_waiting(const struct peer_record *record) {
    return record->state != PEER_NONE && record->state != PEER_LISTED && record->state != PEER_UNLISTED;
}

/* Also true for a member of the snapshot whose failure is unreported, which is no peer. */
static inline bool peer_is_live_for_host(const struct peer_record *record) {
    return record->status == REPORTED_ALIVE || record->status == REPORTED_SUSPECT;
}

#endif
