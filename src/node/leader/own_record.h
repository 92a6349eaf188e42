/* Our voter record: it keeps the newest voter set, and our stops reach the other voters with it (P36.47 to P36.50).
 *
 *     stop --> the snapshot is stored --> a Release with the record, every 100 ms --> all have replied, or 1 s is over
 *
 * The stop is stored first, because a crash would otherwise bring back an ID that the others no longer wait for. */
#ifndef SELKIE_NODE_LEADER_OWN_RECORD_H
#define SELKIE_NODE_LEADER_OWN_RECORD_H

#include "node/leader/wire.h"

struct election;

enum announcement_state { ANNOUNCEMENT_NONE, ANNOUNCEMENT_STORING, ANNOUNCEMENT_SENDING };

struct announcement {
    enum announcement_state state;
    uint64_t send_at, ends_at;                     /* SENDING */
    uint32_t reply_count, replies[SUPPORTERS_MAX]; /* the slots of the voters that have the latest record */
};

struct own_record {
    struct voter_record record;       /* without the fields that own_record_get fills in */
    uint64_t revision, given, stored; /* the latest, and those that the host has been given and has stored */
    uint64_t votes_since;
    bool has_outlasted_a_stop; /* another voter has announced its stop since we became a voter */
    struct announcement announcement;
};

/* Returns true if this node is a program without a snapshot (P36.51). */
bool own_record_is_stateless(const selkie_node *node);

/* This node becomes a voter. */
void own_record_begin(selkie_node *node, struct election *election);

/* Returns the record as it goes into a payload. */
struct voter_record own_record_get(const selkie_node *node, const struct election *election);

/* Returns this node as it counts in its own rounds. */
struct supporter own_record_supporter(const selkie_node *node, const struct election *election);

bool own_record_is_stored(const selkie_node *node, const struct election *election);

/* Call it after each change of the set. */
void own_record_store(selkie_node *node, struct election *election);

/* Merges the record of another voter. Returns the number to which the caller must raise our floor. */
uint64_t own_record_merge(selkie_node *node, struct election *election, const struct voter_record *other);

/* P36.57: we have renewed the lease of a leader that keeps no voter set. */
void own_record_dissolve(selkie_node *node, struct election *election, uint64_t term);

/* ---- Stops ---- */

/* This node stops voting. */
void own_record_stop(selkie_node *node, struct election *election);

/* Stores the record, and then tells the other voters: the set has changed without a leader. */
void own_record_announce(selkie_node *node, struct election *election);

/* Returns true while our record has a stop that no other voter may see yet. */
bool own_record_has_unstored_stop(const struct election *election);

/* Returns true until the other voters have replied to our announcement, or we have given up. */
bool own_record_is_announcing(const selkie_node *node, const struct election *election);

/* Call it for each reply, which may answer our announcement. */
void own_record_count_reply(const selkie_node *node, struct election *election, const struct leader_reply *reply);

/* At the end of a call: sends the announcement if that is due. */
void own_record_deliver(selkie_node *node, struct election *election);

#endif
