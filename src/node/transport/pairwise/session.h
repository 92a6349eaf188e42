/* Sessions and their datagrams:
 *
 *     form 1, ID 8, counter 8, random 8, encrypted (digest of revocations 4, payload), tag 16
 *
 * A session belongs to the address at which its handshake took place, because the peer has proved that it receives
 * there. It is *direct* if the peer also advertises that address. Other sessions arise behind a NAT, or if somebody
 * redirects a handshake. We send only Who and Me in them, and they never replace a direct session. An address has up to
 * three sessions of each kind: we send in the current one, and receive in all.
 *
 * The *kinds* are direct and not direct. Our *claim* is what we told the peer about ourselves in the handshake. A
 * payload is *for members* if it needs a peer whose signed member data we have (../payloads.h). */
#ifndef SELKIE_NODE_TRANSPORT_PAIRWISE_SESSION_H
#define SELKIE_NODE_TRANSPORT_PAIRWISE_SESSION_H

#include "node/transport/pairwise/gate.h"
#include "node/transport/pairwise/vault.h"
#include "node/transport/replay_window.h"

enum { PAIRWISE_HEAD = 25, PAIRWISE_DIGEST_SIZE = 4, PAIRWISE_OVERHEAD = 45, PAIRWISE_RECENT = 16 };

#define PAIRWISE_LIFETIME SELKIE_S(61 * 60)

/* What we have told a peer about ourselves in a handshake. */
struct own_claim {
    struct selkie_inet address;
    uint64_t certificate; /* a part of its signature */
    uint64_t authority;
    uint64_t name, rights; /* hashes */
};

struct own_claim own_claim_of(const selkie_node *node);
bool own_claim_is_current(const selkie_node *node, const struct own_claim *claim);

/* Returns true if we may send this payload in a session in which we made this claim, even if our certificate has
 * changed since. */
bool own_claim_suffices_for(const selkie_node *node, const struct own_claim *claim, const unsigned char *payload);

struct pairwise_session {
    struct hash_link by_id, by_address, by_remote_id;
    struct list_link by_age;
    uint64_t id, remote_id;            /* under which we receive, and the peer receives */
    union vault_slot *slot;            /* with its keys */
    uint64_t counter;                  /* of our last datagram */
    struct replay_window window;       /* of the peer's datagrams */
    uint16_t randoms[PAIRWISE_RECENT]; /* from the latest of them, by counter */
    struct selkie_inet address;
    struct selkie_inet source; /* of the peer's handshake message. A machine with several addresses may use another */
    struct own_claim own;
    struct certified_peer peer;
    struct answered_hello *unconfirmed; /* NULL: it is confirmed */
    bool is_direct;
    bool is_current;
    bool is_initiator;
    bool is_reset;              /* a Reset has named it, so sending renews it */
    uint64_t latest_generation; /* of the peer, whose address has the generation of the handshake */
    uint64_t created_at;
    uint64_t received_at;      /* of the peer's latest datagram; 0: none */
    uint64_t renew_after;      /* limits the rate of handshakes that replace it */
    uint64_t unanswered_since; /* when we sent a Ping or Who after the peer's last datagram; NEVER: we did not */
    uint64_t member_epoch;     /* 1 + the epoch in which its peer was known to be the member at its address */
    unsigned char certificate[];
};

/* Creates an unconfirmed session without keys, which pairwise_session_find finds. Returns NULL if there is no memory. */
struct pairwise_session *pairwise_session_new(selkie_node *node, uint64_t id, const struct introduction *introduction,
                                              const struct selkie_inet *address);

/* Makes it the current session at its address, and closes those that it replaces. */
void pairwise_session_confirm(selkie_node *node, struct pairwise_session *session);

/* Records the generation that the peer has used in a packet of the engine. P40.14: a process gets a new generation when
 * it rejoins, so a new generation alone does not show that the peer has restarted. */
void pairwise_session_note_generation(selkie_node *node, struct pairwise_session *session,
                                      const struct selkie_inet *source);
/* Returns true if the peers of two sessions are the same process: they have the same address and certified name, and
 * the ranges of generations that they have used in the two sessions overlap. */
bool pairwise_sessions_share_process(const struct pairwise_session *one, const struct pairwise_session *other);

/* Erases and frees it. */
void pairwise_session_close(selkie_node *node, struct pairwise_session *session);

/* Returns an ID that no session and no handshake has. */
uint64_t pairwise_session_draw_id(selkie_node *node, uint64_t authority);

/* These return NULL if there is none. */
struct pairwise_session *pairwise_session_find(const selkie_node *node, uint64_t id);
struct pairwise_session *pairwise_session_at(const selkie_node *node, const struct selkie_inet *address,
                                             bool is_direct);
struct pairwise_session *pairwise_session_by_remote_id(const selkie_node *node, uint64_t remote_id,
                                                       const struct selkie_inet *from);

/* Returns true if the session's handshake has shown that the peer uses this source address. */
bool pairwise_session_has_source(const struct pairwise_session *session, const struct selkie_inet *from);

/* Returns true if the session has not expired, and its peer is neither revoked nor untrusted. */
bool pairwise_session_is_valid(const selkie_node *node, const struct pairwise_session *session);

/* Returns true if this kind of payload may travel in the session, to or from the address that its peer advertises. */
bool pairwise_session_may_carry(selkie_node *node, struct pairwise_session *session, const unsigned char *payload);

/* Sends a payload. With size 0, the datagram only confirms the session. */
void pairwise_session_send(selkie_node *node, struct pairwise_session *session, const unsigned char *payload,
                           size_t size);

/* Decrypts the digest and the payload of a datagram with at least PAIRWISE_OVERHEAD bytes. */
bool pairwise_session_decrypt(const struct pairwise_session *session, const unsigned char *datagram, size_t size,
                              unsigned char *plaintext);

#endif
