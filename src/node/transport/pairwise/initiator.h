/* The handshakes that we start, and the payloads that wait for them. An address has at most one.
 *
 * We send a Hello, and the peer answers with a Reply, or with a Retry that has a cookie for our next Hello. These
 * arrive as `struct gated` (gate.h). Writing a Hello is slow, so a new handshake first waits in the list `unsent` for
 * the *budget* of key operations. A *contact* payload is Who or Me. A session is *direct* if its peer advertises the
 * address of the handshake. Our *claim* is the address and certificate that a Hello presents. */
#ifndef SELKIE_NODE_TRANSPORT_PAIRWISE_INITIATOR_H
#define SELKIE_NODE_TRANSPORT_PAIRWISE_INITIATOR_H

#include "node/transport/pairwise/session.h"

/* Starts a handshake, or repeats its Hello. The payload waits for the new session; with size 0 there is no payload.
 * With `is_contact`, the handshake is for Who or Me, so we also accept a peer that advertises another address than
 * `to`. */
void pairwise_initiator_connect(selkie_node *node, const struct selkie_inet *to, const unsigned char *payload,
                                size_t size, bool is_contact);

bool pairwise_initiator_is_connecting(const selkie_node *node, const struct selkie_inet *to);

/* Sends the Hello of the next handshake that has none. Returns false if there is no such handshake. */
bool pairwise_initiator_send_next(selkie_node *node);

/* Returns false if no handshake has the Retry's ID. */
bool pairwise_initiator_receive_retry(selkie_node *node, const struct gated *retry);

/* Queues a Reply if it belongs to one of our handshakes. */
void pairwise_initiator_queue_reply(selkie_node *node, const struct gated *reply);

/* Does the key operations for a Reply that was taken from the queue. */
void pairwise_initiator_handle_reply(selkie_node *node, const struct gated *reply);

/* Call it when a session that the peer started is confirmed. If that session can replace our own unfinished handshake
 * with the same address, sends the waiting payloads in it, and ends our handshake. */
void pairwise_initiator_adopt(selkie_node *node, struct pairwise_session *session);

/* Ends the handshakes that have timed out. Returns when the next one does, or NEVER. */
uint64_t pairwise_initiator_expire(selkie_node *node);

void pairwise_initiator_free(selkie_node *node);

#endif
