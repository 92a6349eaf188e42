/* Datagrams: what stands around a payload. Section 31 of docs/protocol.md draws them. */
#ifndef SELKIE_NODE_TRANSPORT_ENVELOPE_H
#define SELKIE_NODE_TRANSPORT_ENVELOPE_H

#include "node/keys/keys.h"
#include "node/transport/payloads.h"

enum {
    DATAGRAM_MAX = 1400,
    PAYLOAD_MAX = DATAGRAM_MAX - SEALED_OVERHEAD,
    HANDSHAKE_SIZE = 26,                            /* without a payload */
    ENVELOPE_MAX = SEALED_OVERHEAD + HANDSHAKE_SIZE /* what has to be free for a payload of the engine */
};

/* Sends a payload of 1 to PAYLOAD_MAX bytes. */
void envelope_send(selkie_node *node, const struct selkie_inet *to, const void *payload, size_t size);

struct opened {
    const unsigned char *payload; /* in the datagram or in `room` */
    size_t size;                  /* at least 1 */
    bool is_sealed;               /* and so it has the next three: see handshake.h */
    bool names_receiver;          /* the datagram was for us only */
    bool is_for_all;              /* it is a question to all machines on a network: see join/lan.h */
    struct nonce nonce;
    unsigned char room[DATAGRAM_MAX];
};

/* Takes the payload out of a datagram. Returns false if it is not for us, which is counted. */
bool envelope_open(selkie_node *node, const struct selkie_inet *from, const void *datagram, size_t size,
                   struct opened *opened);

#endif
