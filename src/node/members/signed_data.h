/* Signed member data: section 41 of docs/protocol/credentials.md. Its last section is: version 4, flags 1, certificate,
 * signature 64. The signature covers the member's identity and all bytes before it. tags.c writes the section.
 *
 * The engine passes all data to this file before it holds any. So held data with a trusted certificate is verified.
 * While this node accepts unsigned data, data from an authority that it does not trust counts as unsigned.
 *
 * *Held* data is the member data that we keep of another member, and its *signer* is our note of who signed it, in
 * which section_at is 0 for unsigned data. Our identity is *disputed* if data under another certified name exists for
 * it. */
#ifndef SELKIE_NODE_MEMBERS_SIGNED_DATA_H
#define SELKIE_NODE_MEMBERS_SIGNED_DATA_H

#include "node/credentials/certificate.h"
#include "selkie/node.h"

#define SIGNED_DATA_WAIT_US SELKIE_S(10) /* P41.5 */

enum { DATA_VERSION_SIZE = 4, DATA_TRUSTS_KEY = 1 }; /* a field of the section, and a flag */

enum data_verdict { DATA_VALID, DATA_UNSIGNED, DATA_REVOKED, DATA_FORGED, DATA_OTHER_NAME, DATA_NOT_ALLOWED };

struct signed_data {
    struct certificate certificate; /* with its authority. It points into the data */
    const char *name;               /* of the member */
    bool trusts_key;
    uint32_t version; /* of another member's data */
    bool is_in_grace; /* it is revoked, but still counts (P41.9) */
};

/* Who signed the data that we hold of a member. */
struct data_signer {
    uint64_t authority;
    uint64_t serial;        /* of the latest certificate at this address; it outlasts the data */
    uint64_t grace_ends_at; /* its data is revoked, but counts until then (P41.9); otherwise 0 */
    uint16_t section_at;    /* offset of the signature section's contents; 0: the data is unsigned, or there is none */
    uint16_t name_at;       /* offset of the certified name */
    bool is_revoked;
    bool is_expelled; /* its identity has been marked as down. The data stays to list it, even under a later identity */
};

struct signing {
    struct selkie_inet disputed; /* an identity of ours that has data under another certified name */
    uint32_t version;            /* of our data, also if it is unsigned */
};

/* ---- Held data ---- */

/* Finds the verified signature section in the data of the member at this address, even if it is down, or this node.
 * Returns false if we hold no data, or unsigned data. A revoked member is down, or about to be (P41.9). */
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

/* Verifies the held data of a member, whose slot is reserved, and records its signer if it is valid or revoked. */
enum data_verdict signed_data_verify_held(selkie_node *node, const struct selkie_member *member);

/* Drops the data that is remembered of a member. The engine's data stays. */
void signed_data_forget(selkie_node *node, const struct selkie_member *member);

/* ---- The engine's hooks ---- */

/* Gives the engine its hooks. Without a credential they check nothing. */
void signed_data_set_hooks(selkie_node *node);

/* Returns true if this generation leaves so many higher ones that a later process can always exceed it. */
bool signed_data_can_outbid(const selkie_node *node, const struct selkie_inet *identity);

#endif
