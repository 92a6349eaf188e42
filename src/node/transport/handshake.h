/* The handshake, which together with replay_window.h provides replay protection: a datagram is accepted only if its
 * sender has proved that it is alive now, and only by the member that it was sent to.
 *
 * Each node encrypts under its own random session. A datagram of an unknown session is dropped, and its sender gets a
 * challenge: a keyed hash of that session and the source address. The sender returns the challenge together with the
 * dropped payload. The key changes whenever a session is evicted, so a recorded answer is useless. ../README.md has a
 * diagram.
 *
 * All receivers see the same session, so a datagram must name its receiver. Packets of the engine do that in their
 * header. Other payloads are bound to the receiver's address (payloads.h), or travel inside the answer to the
 * receiver's challenge. Only handshakes, Who and Me are exempt. An unverified address never gets a reply that is larger
 * than its datagram. */
#ifndef SELKIE_NODE_TRANSPORT_HANDSHAKE_H
#define SELKIE_NODE_TRANSPORT_HANDSHAKE_H

#include "node/transport/envelope.h"

/* Draws the secret for challenges. */
void handshake_init(selkie_node *node);

/* Returns true if `opened` has a payload to handle: one that is no replay, and is meant for us. After a handshake, that
 * is the resent payload inside it. Otherwise the datagram has been dealt with. */
bool handshake_admit(selkie_node *node, const struct selkie_inet *from, struct opened *opened);

/* Sends a challenge to the sender of a datagram, which also requests the payload again. */
void handshake_challenge(selkie_node *node, const struct selkie_inet *to, const struct opened *opened);

/* If this is a challenge to a datagram of our current session, returns that datagram's counter. Otherwise 0. */
uint64_t handshake_missed(const selkie_node *node, const struct opened *opened);

#endif
