/* LAN discovery, for the seed `lan`.
 *
 * The node broadcasts a request to its networks, and only a few of the members that receive it reply. The reply is a
 * challenge (transport/handshake.h), because the request may be a replay. A member that completes the handshake is then
 * used like any seed. The request is larger than all replies together, so it cannot amplify traffic.
 *
 * With a certificate, the request travels under the gate key, and the reply is a Retry. The node then sends Who, which
 * opens a session, and uses the member that answers it.
 *
 * Retry is the gate key's counterpart of a challenge. The *gate key* is a key that all members with the same authority
 * share. Who asks for the identity at an address. We remember our latest LAN_REQUESTS requests, to recognize the
 * replies. */
#ifndef SELKIE_NODE_JOIN_LAN_H
#define SELKIE_NODE_JOIN_LAN_H

#include "node/transport/envelope.h"

enum { LAN_REQUESTS = 4, LAN_ANSWERS = 16 };

struct lan {
    bool is_on;                      /* `lan` is among the seeds */
    uint64_t requests[LAN_REQUESTS]; /* the counters of the latest requests */
    uint64_t ids[LAN_REQUESTS];      /* of the same requests under the gate key; 0: none */
    uint64_t session;                /* in which they were sent */
    uint32_t asked;                  /* requests sent */
    uint64_t answered[LAN_ANSWERS];  /* sessions that replied to the latest request; 0: none */
    uint32_t answers;
    struct selkie_inet retry_senders[LAN_ANSWERS]; /* who has answered under the gate key since the latest request */
    uint32_t retry_sender_count;
    uint32_t received; /* requests of other nodes since received_since */
    uint64_t received_since;
};

/* Broadcasts a request. Returns NULL, or a static error message. */
const char *lan_ask(selkie_node *node);

/* Handles the request of another node: replies, or leaves that to other members. */
void lan_receive(selkie_node *node, const struct selkie_inet *from, const struct opened *request);

/* Handles a Retry that may answer one of our requests under the gate key. */
void lan_receive_answer(selkie_node *node, const struct selkie_inet *from, const struct opened *answer);

/* Returns true if this is the ID of such a request, which is also the token of its Who. */
bool lan_is_own_id(const selkie_node *node, uint64_t id);

/* Records a datagram that replies to one of our requests. Call it before handshake_admit. */
void lan_note_answer(selkie_node *node, const struct opened *opened);

/* Returns true once for each member that has replied, when it has completed the handshake at this address. Call it
 * after handshake_admit. */
bool lan_is_verified(selkie_node *node, const struct selkie_inet *from, const struct opened *opened);

#endif
