/* The envelope around a payload: encryption, or the plaintext prefix of the cluster. Section 31 of docs/protocol.md has
 * the format. */
#ifndef SELKIE_NODE_TRANSPORT_ENVELOPE_H
#define SELKIE_NODE_TRANSPORT_ENVELOPE_H

#include "node/keys/keys.h"
#include "node/transport/payloads.h"

enum {
    DATAGRAM_MAX = 1400,
    PAYLOAD_MAX = DATAGRAM_MAX - SEALED_OVERHEAD,
    HANDSHAKE_SIZE = 26,                            /* without a payload */
    ENVELOPE_MAX = SEALED_OVERHEAD + HANDSHAKE_SIZE /* overhead, if a payload is resent in a handshake */
};

/* Columns of payloads.h. Packets of the engine and unknown kinds have defaults. */
bool payload_is_bound(const unsigned char *payload);
bool payload_is_kept(const unsigned char *payload);

/* Sends a payload of 1 to PAYLOAD_MAX bytes. */
void envelope_send(selkie_node *node, const struct selkie_inet *to, const void *payload, size_t size);

struct opened {
    const unsigned char *payload; /* points into the datagram or into `buffer` */
    size_t size;                  /* at least 1 */
    bool is_sealed;               /* encrypted; only then `names_receiver` and `nonce` are set */
    bool names_receiver;          /* it is bound to our address */
    bool is_for_all;              /* it is a LAN discovery request: see join/lan.h */
    struct nonce nonce;
    unsigned char buffer[DATAGRAM_MAX];
};

/* Extracts the payload of a datagram. Returns false, and counts the reason, if it is not for us. */
bool envelope_open(selkie_node *node, const struct selkie_inet *from, const void *datagram, size_t size,
                   struct opened *opened);

#endif
