/* The one interface of all transports: plaintext, the shared key, and pairwise sessions (pairwise/pairwise.h). Sections
 * 31 and 40 of docs/protocol/ have the formats.
 *
 * To *seal* a payload is to encrypt it, and to *open* a datagram is to extract its payload. A payload is *bound* if the
 * encryption covers the receiver's address, so that no other member can decrypt it. A receiver that does not know our
 * session, or gets a payload unbound that must be bound, drops the payload and sends a *challenge*. We then resend the
 * payload inside our answer (handshake.h). */
#ifndef SELKIE_NODE_TRANSPORT_ENVELOPE_H
#define SELKIE_NODE_TRANSPORT_ENVELOPE_H

#include "node/transport/opened.h"
#include "node/transport/payloads.h"

/* Sends a payload of 1 to PAYLOAD_MAX bytes. */
void envelope_send(selkie_node *node, const struct selkie_inet *to, const void *payload, size_t size);

/* Extracts the payload of a datagram. Returns false if there is nothing to handle, and counts what is not for us. */
bool envelope_open(selkie_node *node, const struct selkie_inet *from, const void *datagram, size_t size,
                   struct opened *opened);

#endif
