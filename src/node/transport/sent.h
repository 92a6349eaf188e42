/* Our session, and the most recently sent payloads. A payload is resent if its receiver did not know the session. */
#ifndef SELKIE_NODE_TRANSPORT_SENT_H
#define SELKIE_NODE_TRANSPORT_SENT_H

#include "node/keys/keys.h"

enum { SENT_BYTES = 32768, SENT_PACKETS = 256 };

enum burst { BURST_NONE, BURST_BEGUN, BURST_HAS_RANDOM };

struct sent {
    enum burst burst;
    uint64_t random;                 /* of the last nonce */
    uint64_t session;                /* drawn at random */
    uint64_t counter;                /* of the last packet */
    uint64_t started_at;             /* when the session started */
    uint64_t restores;               /* times that a peer knew later counters: a VM snapshot was restored */
    unsigned char bytes[SENT_BYTES]; /* a ring buffer of payloads */
    uint64_t written;                /* total bytes, including those skipped at the end of the ring */
    struct sent_packet {
        uint64_t counter; /* 0: empty, or already resent */
        uint64_t begin;   /* the value of `written` at its start */
        struct selkie_inet to;
        uint16_t size;
        uint64_t label;      /* in a pairwise session: the receiver's ID plus the session's counter */
        uint64_t sent_at;    /* set only in a pairwise session */
    } packets[SENT_PACKETS]; /* by counter % SENT_PACKETS */
};

/* Starts a new session, unless the current one is younger than `age_us`. */
void sent_new_session(selkie_node *node, uint64_t age_us);

/* Returns the nonce of the next packet. */
struct nonce sent_next_nonce(selkie_node *node);

/* The datagrams between these calls share the random part of their nonces, which saves a system call for each.
 *
 * A virtual machine that is restored in the middle of a burst repeats those nonces, and so has to repeat the datagrams
 * byte for byte. Therefore the node's memory at the start must determine all datagrams of the burst: do not read the
 * clock, draw random numbers or let the program call the node. An error may only end the burst. */
void sent_begin_burst(struct sent *sent);
void sent_end_burst(struct sent *sent);

void sent_keep(struct sent *sent, uint64_t counter, const struct selkie_inet *to, const void *payload, size_t size);

/* Removes and returns the payload with this counter, if it is still kept and was sent to this address. Otherwise
 * returns NULL. The payload is valid until the next sent_keep. */
const void *sent_take(struct sent *sent, uint64_t counter, const struct selkie_inet *to, size_t *size);

/* Like sent_keep, for a payload in a pairwise session. Such a session has its own counters, so the payload is found by
 * `label`: the sum of the peer's ID for the session and the datagram's counter. */
void sent_keep_for_session(selkie_node *node, uint64_t counter, uint64_t label, const struct selkie_inet *to,
                           const void *payload, size_t size);

/* Removes the payload with this label, copies it, and returns its size. Returns 0 if it is not kept. */
size_t sent_take_for_session(selkie_node *node, uint64_t label, const struct selkie_inet *to, void *payload);

#endif
