/* The agent's checks of its own rights. They exist for clear errors: the other members enforce the rights. A right is
 * given as its name, with any colon, and its subject: ("service:", "web") or ("store-read", ""). */
#ifndef SELKIE_AGENT_BASE_RIGHTS_H
#define SELKIE_AGENT_BASE_RIGHTS_H

#include "cli/error.h"
#include "selkie/credential.h"
#include "selkie/node.h"

#define REVOKED_TEXT "the credential of this member is revoked: install a new one with `selkie credential install`"

/* Returns false, and names the right, if the list does not grant it. */
bool rights_require(const char *rights, const char *right, const char *subject, struct error *error);

/* The same for the right that a `key=value` tag needs. */
bool rights_require_tag(const char *rights, const char *tag, struct error *error);

struct rights {
    char text[sizeof((struct selkie_credential_info *)NULL)->rights];
};

/* Returns "all" for an agent without a certificate. */
struct rights own_rights(const selkie_node *node);

bool own_find_credential(const selkie_node *node, struct selkie_credential_info *info);

bool own_is_revoked(const selkie_node *node);

/* Returns the HTTP header that marks a response as stale (RFC 7234, section 5.5.1), or NULL if it is not revoked. */
const char *own_revocation_header(const selkie_node *node);

/* Returns true if the agent's credential has the right, even if it is revoked. */
bool own_rights_allow(const selkie_node *node, const char *right, const char *subject);

/* Returns true if the node has a store, and the right to read it. A reload can take that right away from a running
 * store. Nothing updates that store any more, although the node still has its entries and calls it synced. So every
 * user of the store asks here. */
bool own_has_store(const selkie_node *node);

/* Returns false, and says why, if the credential lacks the right or is revoked. */
bool own_rights_require(const selkie_node *node, const char *right, const char *subject, struct error *error);

/* Like selkie_node_strerror, but for operators: it names a missing right. Valid until the next call. */
const char *own_strerror(const selkie_node *node, int failed);

#endif
