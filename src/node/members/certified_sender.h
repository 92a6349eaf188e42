/* Who sent an event, a query, a message or a vote, according to the certificate that came with it. */
#ifndef SELKIE_NODE_MEMBERS_CERTIFIED_SENDER_H
#define SELKIE_NODE_MEMBERS_CERTIFIED_SENDER_H

#include "node/credentials/certificate.h"
#include "selkie/node.h"

/* All zeros: the sender has shown no certificate. */
struct certified_sender {
    uint64_t authority, serial;
    char certificate_name[CERTIFIED_NAME_MAX + 1];
    /* The name that the host sees: that of the member if it is proved, and otherwise certificate_name (P42.10). */
    char name[CERTIFIED_NAME_MAX + 1];
};

/* `certificate` is verified, or NULL. `address` is the one that the sender claims. */
struct certified_sender certified_sender_of(const selkie_node *node, const struct certificate *certificate,
                                            const struct selkie_inet *address);

/* Returns the name for the host, or NULL. */
const char *certified_sender_name(const struct certified_sender *sender);

/* Returns true if the sender's certificate is revoked. If we accept no shared key, a certificate whose authority we no
 * longer trust counts as revoked too. */
bool certified_sender_is_revoked(const selkie_node *node, const struct certified_sender *sender);

/* Returns a hash of a certificate's name, or 0 for NULL. The hash needs no secret key, because only an authority can
 * choose such names. */
uint64_t certified_name_hash(const char *name);

/* Returns true if this sender may answer for the member that we asked. `name_hash` is the hash of the certified name
 * that the member had when we asked it. */
bool certified_sender_was_asked(const selkie_node *node, const struct certified_sender *sender, uint64_t name_hash);

/* Returns true if the payload that is being handled came in a pairwise session, and the peer of that session is not at
 * this address. */
bool is_from_other_peer(const selkie_node *node, const struct selkie_inet *address);

#endif
