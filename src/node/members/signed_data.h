/* Signed member data: section 41 of docs/protocol.md. Its last section is: version 4, flags 1, certificate,
 * signature 64. The signature covers the member's identity and all bytes before it.
 *
 * The engine passes all data to this file before it holds any. So held data with a trusted certificate is verified.
 * While this node accepts unsigned data, data from an authority that it does not trust counts as unsigned. */
#ifndef SELKIE_NODE_MEMBERS_SIGNED_DATA_H
#define SELKIE_NODE_MEMBERS_SIGNED_DATA_H

#include "node/credentials/certificate.h"
#include "selkie/node.h"

#define SIGNED_DATA_WAIT_US SELKIE_S(10) /* P41.5 */

struct signed_data {
    struct certificate certificate; /* with its authority. It points into the data */
    const char *name;               /* of the member */
    bool trusts_key;
};

/* Who signed the data that we hold of a member. */
struct data_signer {
    uint64_t authority;
    uint64_t serial;     /* of the latest certificate at this address; it outlasts the data */
    uint16_t section_at; /* offset of the signature section's contents; 0: the data is unsigned, or there is none */
    uint16_t name_at;    /* offset of the certified name */
    bool is_revoked;
    bool is_expelled; /* its identity has been marked as left. The data stays to list it, even under a later identity */
};

struct signing {
    struct selkie_inet disputed; /* an identity of ours that has data under another certified name */
    uint64_t answer_after;       /* when the next packet under another name is answered */
};

/* ---- Held data ---- */

/* Finds the verified signature section in the data of the member at this address, even if it is down, or this node.
 * Returns false if we hold no data, or unsigned data. Only members that are down can have a revoked certificate. */
bool signed_data_find(const selkie_node *node, const struct selkie_inet *address, struct signed_data *found);

/* Returns the certified name of another member, or NULL. */
const char *signed_data_certified_name(const selkie_node *node, const struct selkie_member *member);

/* Returns true if the member needs signed data, and has none that is valid. It is not reported, and owns nothing. */
bool signed_data_is_missing(const selkie_node *node, const struct selkie_member *member);

/* Returns true if its data has been missing for so long that nothing waits for it. */
bool signed_data_is_overdue(const selkie_node *node, const struct selkie_member *member);

/* Returns true if the held data of the member in this slot is revoked. */
bool signed_data_is_revoked(const selkie_node *node, uint32_t slot);

/* Follows the engine, before the other files of this module do. */
void signed_data_notify(selkie_node *node, const struct selkie_notification *notification);

/* ---- Changes of trust ---- */

/* Gives the engine its hooks, or removes them if this node has no credential. */
void signed_data_set_hooks(selkie_node *node);

/* Signs our data again, and checks all held data again. Also handles DEADLINE_SIGNED_DATA. */
void signed_data_review(selkie_node *node);

/* The same for one other member, whose slot is reserved. */
void signed_data_review_member(selkie_node *node, const struct selkie_member *member);

/* ---- Our own data, and generations ---- */

/* Appends the section. The engine's hook fills in the version and the signature. */
void signed_data_put_section(struct selkie_writer *writer, const struct certificate *certificate, bool trusts_key);

/* Returns true if a member could outbid this generation, or if we hold this very identity already. */
bool signed_data_is_plausible(const selkie_node *node, const struct selkie_inet *identity);

#endif
