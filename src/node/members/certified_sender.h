/* Who sent an event, a query, a message or a vote, according to the certificate that came with it. */
#ifndef SELKIE_NODE_MEMBERS_CERTIFIED_SENDER_H
#define SELKIE_NODE_MEMBERS_CERTIFIED_SENDER_H

#include "node/credentials/certificate.h"
#include "selkie/node.h"

/* All zeros: the sender has shown no certificate. */
struct certified_sender {
    uint64_t authority, serial;
    char certificate_name[CERTIFIED_NAME_MAX + 1];
    char name[CERTIFIED_NAME_MAX + 1]; /* for the host: the member's if its data has that certificate name (P42.10) */
};

/* `certificate` is verified, or NULL. `address` is the one that the sender claims. */
struct certified_sender certified_sender_of(const selkie_node *node, const struct certificate *certificate,
                                            const struct selkie_inet *address);

/* Returns the name for the host, or NULL. */
const char *certified_sender_name(const struct certified_sender *sender);

/* Without a shared key, this includes a certificate whose authority is no longer trusted. */
bool certified_sender_is_revoked(const selkie_node *node, const struct certified_sender *sender);

/* Returns a hash of a certificate's name, or 0 for NULL. Only an authority can choose such names. */
uint64_t certified_name_hash(const char *name);

/* Returns true if an answer of this sender counts for a member whose certified name had that hash when we asked it. */
bool certified_sender_was_asked(const selkie_node *node, const struct certified_sender *sender, uint64_t name_hash);

/* Returns true if the payload that is being handled came in a session with another address than this one. */
bool is_from_other_peer(const selkie_node *node, const struct selkie_inet *address);

#endif
