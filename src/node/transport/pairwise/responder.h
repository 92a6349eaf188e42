/* The handshakes that others start. A Hello proves nothing, so its session stays unconfirmed until the first datagram:
 * we send nothing in it, and it replaces no other session.
 *
 * A Hello arrives as a `struct gated`: a decrypted message with its source address (gate.h). It has the first Noise
 * message, whose payload is the sender's *introduction*: its ID for the session, its identity and its certificate. We
 * answer with a Reply, and keep that Reply in a `struct answered_hello` until the session is confirmed. Or we answer
 * with a Retry, which has a cookie for the next Hello. */
#ifndef SELKIE_NODE_TRANSPORT_PAIRWISE_RESPONDER_H
#define SELKIE_NODE_TRANSPORT_PAIRWISE_RESPONDER_H

#include "node/transport/pairwise/session.h"

/* Handles a Hello that has just arrived: repeats our Reply to it, asks for a cookie, or queues it. */
void pairwise_responder_receive_hello(selkie_node *node, const struct gated *gated);

/* Does the key operations for a Hello that was taken from the queue. */
void pairwise_responder_handle_hello(selkie_node *node, const struct gated *gated);

/* Sends the cookie of this address. */
void pairwise_responder_send_retry(selkie_node *node, uint64_t authority, const struct selkie_inet *to, uint64_t id);

/* Confirms a session whose first datagram has arrived, and forgets our Reply. */
void pairwise_responder_confirm(selkie_node *node, struct pairwise_session *session);

/* Ends the handshakes that have timed out. Returns when the next one does, or NEVER. */
uint64_t pairwise_responder_expire(selkie_node *node);

/* Ends the handshakes whose peer is revoked or no longer trusted. */
void pairwise_responder_review(selkie_node *node);

void pairwise_responder_free(selkie_node *node);

#endif
