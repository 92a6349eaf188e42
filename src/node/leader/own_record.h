/* Our voter record: our ID, our latest stop, and the newest voter set that we know (P36.47 to P36.50). */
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
    bool has_outlasted_a_stop; /* a voter with a seat has announced its stop since we became a voter */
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

/* Merges the record of another voter. Returns true if our set has got a new version or a new stop. */
bool own_record_merge(selkie_node *node, struct election *election, const struct voter_record *other);

/* P36.57: we have renewed the lease of a leader that keeps no voter set. */
void own_record_dissolve(selkie_node *node, struct election *election, uint64_t term);

/* ---- Stops ---- */

/* This node stops voting. Its last vote may bind until `free_at`. */
void own_record_stop(selkie_node *node, struct election *election, uint64_t free_at);

/* Stores the record, and then tells the other voters: the set has changed without a leader. */
void own_record_announce(selkie_node *node, struct election *election);

/* Returns true while our record has a stop that no other voter may see yet. */
bool own_record_has_unstored_stop(const struct election *election);

/* A Release may have freed our vote since the stop. The others then need not wait for it to expire. */
void own_record_shorten_wait(const selkie_node *node, struct election *election);

#endif
