/* What happens to a new revocation: the host stores it, and the node spreads it. credentials/trust.h holds and applies
 * revocations. Section 42 of docs/protocol/credentials.md has the payloads and the rules.
 *
 *     gossip (spread.c)      a member passes what is new to five others; selkie_node_revoke also to every address
 *     repair (compare.c)     A                          B
 *                            |-------- digest --------->|   in every datagram of a session, or in a payload of its own
 *                            |<------- 64 sums ---------|   if B's digest differs
 *                            |-- revocations, 64 sums ->|   those of the buckets that differ
 *                            |<------ revocations ------|
 *
 * Revocations are numbered in the order of their arrival, so one counter says how far storing or gossip has got.
 *
 * Four such counters have the number of the latest revocation that was `added`, `reported` to the host, `stored` by the
 * host, and `gossiped`. A *line* is the text form of a revocation. */
#ifndef SELKIE_NODE_REVOCATIONS_REVOCATIONS_H
#define SELKIE_NODE_REVOCATIONS_REVOCATIONS_H

#include "node/credentials/trust.h"
#include "node/transport/envelope.h"

/* A payload of revocations. All zeros is an empty one. */
struct revocation_batch {
    unsigned char payload[PAYLOAD_MAX];
    size_t size;
};

/* The groups of members that get an announcement, in this order. */
enum audience { AUDIENCE_ACTIVE, AUDIENCE_RECENTLY_DOWN, AUDIENCE_LONG_DOWN };

struct revocations {
    uint64_t added;       /* the number of the latest revocation */
    uint64_t reported;    /* the host has seen all up to this number */
    uint64_t stored;      /* the host has stored all up to this number */
    uint64_t gossiped;    /* gossip is done with all up to this number */
    uint64_t store_after; /* after the host has failed to store them */
    uint64_t store_backoff_us;
    uint64_t round_after; /* of gossip */

    struct revocation_batch announcement; /* from selkie_node_revoke, while it is sent to every address */
    enum audience audience;
    struct selkie_cursor announced; /* within that audience */
    uint64_t paced_until;           /* grows by a round for each announcement to a member that is down */

    uint64_t digests_after; /* when to send digests in payloads again */
    uint64_t bulk_after;    /* when a reply may have many datagrams again */

    /* Rate limits as in struct certified_peer, which all senders without a session share. */
    uint64_t compare_after[SELKIE_AUTHORITIES_MAX], answer_after[SELKIE_AUTHORITIES_MAX];
};

/* ---- revocations.c ---- */

/* Adds the lines of an earlier run, which are neither reported nor gossiped. Returns 0 or NO_MEMORY. */
int revocations_from_options(selkie_node *node, const char *text);

/* See selkie_node_revoke. */
int revocations_import(selkie_node *node, const char *text);

/* Reports all revocations that the host has not stored. Returns false if there is nothing to report now. */
bool revocations_deliver(selkie_node *node);

bool revocation_is_stored(const selkie_node *node, const struct held_revocation *held);

/* Makes the timer run at once. Call it after the credential or the revocations have changed. */
void revocations_review(selkie_node *node);

/* Timer. */
void revocations_run(selkie_node *node);

/* ---- spread.c ---- */

/* Returns false if the batch is full. */
bool revocation_batch_add(const selkie_node *node, struct revocation_batch *batch, const struct authority *authority,
                          const struct held_revocation *held);

/* Starts sending this revocation to every known address. */
void revocations_announce(selkie_node *node, const struct authority *authority, const struct held_revocation *held);

/* Runs a round of gossip if one is due. */
void revocations_gossip(selkie_node *node);

/* A handler of payloads: see transport/payloads.h. */
void revocations_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);

/* ---- compare.c ---- */

/* Compares the digest in a datagram of node->peer with ours. Also sends the peer our digests of the authorities that
 * the datagrams of its session do not cover. */
void revocations_note_digest(selkie_node *node, uint32_t digest, uint8_t payload_kind);

/* Sends our digests while we accept a shared key, if they are due. */
void revocations_send_digests(selkie_node *node);

/* A handler of payloads. */
void revocations_receive_summary(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                                 size_t size);

#endif
