/* Replays: a packet counts only if its sender has shown that it lives now, and only at the member that it was sent to.
 *
 * Each node encrypts under a session of its own. A packet of an unknown session is dropped, and its sender gets a
 * challenge, which depends on that session, on the sender's address and on a secret. The sender returns it, and sends
 * the packet again. Whenever a session is forgotten the secret changes, so a recorded answer is worth nothing.
 *
 * All receivers see the same session, so a packet has to name its receiver. Packets of the engine do. The other
 * payloads are authenticated with the receiver's address, if it is known to understand that, or travel in the answer to
 * a challenge of the receiver. Only greetings, Who and Me go without. No answer to an address that did not prove that
 * it is the sender's is larger than the packet. */
#ifndef SELKIE_NODE_TRANSPORT_HANDSHAKE_H
#define SELKIE_NODE_TRANSPORT_HANDSHAKE_H

#include "node/transport/envelope.h"

/* Draws a secret. */
void handshake_init(selkie_node *node);

/* Returns true if what was decrypted is new, and meant for us. It may be another payload then: one that was dropped
 * before. Otherwise, or if it is only about sessions, all is done. */
bool handshake_admit(selkie_node *node, const struct selkie_inet *from, struct opened *opened);

/* Asks the sender of a packet for a sign of life, and for the packet once more. */
void handshake_challenge(selkie_node *node, const struct selkie_inet *to, const struct opened *opened);

/* Returns the counter of our packet for which this is a challenge; 0: it is none, or the packet is of another session. */
uint64_t handshake_missed(const selkie_node *node, const struct opened *opened);

#endif
