/* Our session, and the packets that were sent last, to send one again to a member that did not know the session. */
#ifndef SELKIE_NODE_TRANSPORT_SENT_H
#define SELKIE_NODE_TRANSPORT_SENT_H

#include "node/keys/keys.h"

enum { SENT_BYTES = 32768, SENT_PACKETS = 256 };

struct sent {
    uint64_t session;                /* drawn at random */
    uint64_t counter;                /* of the last packet */
    uint64_t began;                  /* when the session did */
    unsigned char bytes[SENT_BYTES]; /* payloads, one after the other, round and round */
    uint64_t written;                /* how many bytes ever were, those left free at the end included */
    struct sent_packet {
        uint64_t counter; /* 0: none, or it was sent again */
        uint64_t begin;   /* of `written` */
        struct selkie_inet to;
        uint16_t size;
    } packets[SENT_PACKETS]; /* by counter % SENT_PACKETS */
};

/* Draws another session, unless this one is younger than that. */
void sent_new_session(selkie_node *node, uint64_t age_us);

/* Returns the nonce of the next packet. */
struct nonce sent_next_nonce(selkie_node *node);

void sent_keep(struct sent *sent, uint64_t counter, const struct selkie_inet *to, const void *payload, size_t size);

/* Takes a packet, if it is still there and was sent to this address. Its payload is valid until the next call. Returns
 * NULL if it is not there. */
const void *sent_take(struct sent *sent, uint64_t counter, const struct selkie_inet *to, size_t *size);

#endif
