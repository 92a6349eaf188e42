/* LAN discovery, for the seed `lan`.
 *
 * The node broadcasts a *request* to its networks, and only a few of the members that receive it reply. The request is
 * larger than all replies together, so it cannot amplify traffic. We remember our latest LAN_REQUESTS requests, to
 * recognize the replies.
 *
 * Under a shared key, the reply is a challenge (transport/handshake.h), because the request may be a replay. A member
 * that completes the handshake is then used like any seed.
 *
 * With a certificate, the request travels under the *gate key*, which all members with the same authority share. The
 * reply is a *Retry*, the gate key's counterpart of a challenge. The node then sends a *Who*, which asks for the
 * identity at an address and opens a pairwise session. The member that answers the Who is used like any seed. */
#ifndef SELKIE_NODE_JOIN_LAN_H
#define SELKIE_NODE_JOIN_LAN_H

#include "node/transport/envelope.h"

enum { LAN_REQUESTS = 4, LAN_REPLIES = 16 };

struct lan {
    bool is_on;                              /* `lan` is among the seeds */
    uint64_t request_counters[LAN_REQUESTS]; /* the counters of the latest requests */
    uint64_t request_ids[LAN_REQUESTS];      /* of the same requests under the gate key; 0: none */
    uint64_t session;                        /* in which they were sent */
    uint32_t request_count;                  /* requests sent */
    uint64_t reply_sessions[LAN_REPLIES];    /* sessions that replied to the latest request; 0: none */
    uint32_t reply_count;
    struct selkie_inet retry_senders[LAN_REPLIES]; /* who has answered under the gate key since the latest request */
    uint32_t retry_sender_count;
    uint32_t received; /* requests of other nodes since received_since */
    uint64_t received_since;
};

/* Broadcasts a request. Returns NULL, or a static error message. */
const char *lan_ask(selkie_node *node);

/* Handles the request of another node: replies, or leaves that to other members. */
void lan_receive(selkie_node *node, const struct selkie_inet *from, const struct opened *request);

/* Handles a Retry that may answer one of our requests under the gate key. */
void lan_receive_retry(selkie_node *node, const struct selkie_inet *from, const struct opened *retry);

/* Returns true if this is the ID of one of our requests under the gate key. The Who that follows a reply has that ID as
 * its token. */
bool lan_is_own_id(const selkie_node *node, uint64_t id);

/* Records a datagram that replies to one of our requests. Call it before handshake_admit. */
void lan_note_reply(selkie_node *node, const struct opened *opened);

/* Returns true if the sender of this datagram has replied to our request, and has now completed the handshake at this
 * address. It then forgets the reply, so that each member is returned once. Call it after handshake_admit. */
bool lan_take_verified_reply(selkie_node *node, const struct selkie_inet *from, const struct opened *opened);

#endif
