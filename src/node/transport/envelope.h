/* The one interface of all transports: plaintext, the shared key, and pairwise sessions (pairwise/pairwise.h). Sections
 * 31 and 40 of docs/protocol/ have the formats. */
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
