/* Pairwise sessions: the transport of members with a certificate. Section 40 of docs/protocol/credentials.md has the
 * rules.
 *
 *     A (initiator.h)                    B (responder.h)
 *     |---- Hello: e, s, certificate --->|  proves nothing. A's payloads wait
 *     |<--- Reply: e, s, certificate ----|  authenticates B
 *     |---- the first datagram --------->|  authenticates A
 *
 * noise.h has the cryptography, gate.h the messages outside a session, and session.h the datagrams inside one. Key
 * operations take a thousand times as long as a datagram, so they wait in queues (queue.h), and run from a deadline with
 * a budget.
 *
 * The *budget* limits the key operations in each call and in each period.
 *
 * The messages outside a session are *gated*: encrypted with a gate key that all members of an authority share. Besides
 * Hello and Reply they are Retry (supplies a cookie), Reset (its sender does not have our session), Revoked (our
 * certificate is revoked) and Discover (LAN discovery).
 *
 * An address can have several sessions, and we send in its *current* one. A session is *direct* if its peer advertises
 * that address. In other sessions we send only the *contact* payloads, Who and Me. A session is *unanswered* if nothing
 * has arrived in it for a while after our Ping or Who.
 *
 * Our *claim* is the address and certificate that we presented in a handshake. A *rollback* is the removal of our
 * certificate, to go back to a shared key. */
#ifndef SELKIE_NODE_TRANSPORT_PAIRWISE_PAIRWISE_H
#define SELKIE_NODE_TRANSPORT_PAIRWISE_PAIRWISE_H

#include "node/transport/opened.h"

/* Sends a payload in a session, and starts a handshake if it needs one. The node must have a certificate. */
void pairwise_send(selkie_node *node, const struct selkie_inet *to, const unsigned char *payload, size_t size);

/* Returns true if the peer of the session at this address has long left a Ping or Who unanswered. */
bool pairwise_is_unanswered(const selkie_node *node, const struct selkie_inet *to);

/* Handles a datagram of the form SEALED_GATED or SEALED_PAIRWISE. Returns true if `opened` has something to handle. */
bool pairwise_open(selkie_node *node, const struct selkie_inet *from, const unsigned char *datagram, size_t size,
                   struct opened *opened);

/* Handles DEADLINE_PAIRWISE. */
void pairwise_run(selkie_node *node);

/* Closes the sessions that are no longer allowed. Call it after our credential or the revocations have changed. */
void pairwise_review(selkie_node *node);

void pairwise_free(selkie_node *node);

#endif
