/* The handshake, which together with replay_window.h provides replay protection: a datagram is accepted only if its
 * sender has proved that it is alive now, and only by the member that it was sent to.
 *
 * Each node encrypts under its own random session. A datagram of an unknown session is dropped, and its sender gets a
 * *challenge*: a keyed hash of that session and the source address. The sender's *answer* returns the challenge,
 * together with the dropped payload. That *proves* the session at that address. The key changes whenever a session is
 * evicted, so a recorded answer is useless. ../README.md has a diagram.
 *
 * A sender uses one session for all receivers, so a datagram that was recorded on its way to one member could be
 * replayed to another. Therefore packets of the engine name their receiver in their header. Other payloads must be
 * *bound*, which means encrypted so that only their receiver can decrypt them (payloads.h), or must travel inside the
 * answer to the receiver's challenge. Only handshakes, Who and Me are exempt.
 *
 * A member with several networks sends from several addresses, and a session is proved at only one. So replies go to
 * the address that the member advertises, and only Who and Me have to come from the proved address.
 *
 * A source address can be forged, and a reply that is larger than its cause would *amplify* an attack on that address.
 * So senders pad short payloads to the size of a challenge, and we truncate the challenge to a short bound payload.
 *
 * The statistic greetings_sent counts the handshake payloads that we send, challenges included. */
#ifndef SELKIE_NODE_TRANSPORT_HANDSHAKE_H
#define SELKIE_NODE_TRANSPORT_HANDSHAKE_H

#include "node/transport/envelope.h"

/* Draws the secret for challenges. */
void handshake_init(selkie_node *node);

/* Returns true if `opened` has a payload for the caller to handle: one that is no replay, and is meant for us. If the
 * datagram is a handshake, `opened` then points to the resent payload inside it. It also sets opened->sender.
 * Returns false if nothing is left to do. */
bool handshake_admit(selkie_node *node, const struct selkie_inet *from, struct opened *opened);

/* Sends a challenge to the sender of a datagram, which also requests the payload again. */
void handshake_challenge(selkie_node *node, const struct selkie_inet *to, const struct opened *opened);

/* If this is a challenge to a datagram of our current session, returns that datagram's counter. Otherwise 0. */
uint64_t handshake_missed(const selkie_node *node, const struct opened *opened);

#endif
