/* Signed member data: section 41 of docs/protocol/credentials.md. Such data ends with the signature section: the
 * version of the data (4 bytes), flags (1 byte), the certificate, and the signature (64 bytes). The signature covers
 * the member's identity, and all bytes of the data before the signature. tags.c writes the section.
 *
 * The engine stores no data before this file has checked it. So if stored data has a trusted certificate, its signature
 * is valid. While this node accepts unsigned data, data from an authority that it does not trust counts as unsigned.
 *
 * *Held* data is the member data that we have of another member: the engine's copy, or else the *retained* copy that we
 * made when the member went down (history.h). Its *signer* is our note of who signed it. Our identity is *disputed* if
 * data under another certified name exists for it. */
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
    uint64_t serial;         /* of the latest certificate at this address; it outlasts the data */
    uint64_t grace_ends_at;  /* its data is revoked, but counts until then (P41.9); otherwise 0 */
    uint16_t section_offset; /* offset of the signature section's contents; 0: the data is unsigned, or there is none */
    uint16_t name_offset;    /* offset of the certified name */
    bool is_revoked;
    bool is_expelled; /* we have declared the revoked member down */
};

struct signing {
    struct selkie_inet disputed; /* an identity of ours that has data under another certified name */
    uint32_t version;            /* of our data, also if it is unsigned */
};

/* ---- Held data ---- */

/* Reads the signature section in the held data of the member at this address. The member may be down, or be this node.
 * Returns false if we hold no data, or unsigned data. Revoked data is found only during its grace period, or if the
 * member is down (P41.9). */
bool signed_data_find(const selkie_node *node, const struct selkie_inet *address, struct signed_data *found);

/* Returns the certified name of another member, or NULL. */
const char *signed_data_certified_name(const selkie_node *node, const struct selkie_member *member);

/* Returns true if the member needs signed data, and has none that is valid. It is not reported, and owns nothing. */
bool signed_data_is_missing(const selkie_node *node, const struct selkie_member *member);

/* The same for a member that has just gone down, by the stricter rule for active members. */
bool signed_data_was_missing(const selkie_node *node, const struct selkie_member *member);

/* Returns true if we would still accept the latest data of the member in this slot, which had this certified
 * name, or NULL. It does not depend on data_review.c having run, nor on that data still being held. */
bool signed_data_still_accepts(const selkie_node *node, uint32_t slot, const char *certified_name);

/* Returns true if the member's signed data has been missing for so long that we no longer wait for it. */
bool signed_data_is_overdue(const selkie_node *node, const struct selkie_member *member);

/* Returns true if the held data of the member in this slot is revoked. */
bool signed_data_is_revoked(const selkie_node *node, uint32_t slot);

/* Handles a notification of the engine. Call it before the module's other *_notify functions, because it may drop the
 * retained data that they would read. */
void signed_data_notify(selkie_node *node, const struct selkie_notification *notification);

/* Verifies the held data of a member that has a row, and records its signer if it is valid or revoked. */
enum data_verdict signed_data_verify_held(selkie_node *node, const struct selkie_member *member);

/* Drops the retained data of a member, and its entry in the index of names, and marks its signer as unsigned. The
 * engine's copy stays. */
void signed_data_forget(selkie_node *node, const struct selkie_member *member);

/* ---- The engine's hooks ---- */

/* Gives the engine its hooks. Without a credential, they check only that the member has a row. */
void signed_data_set_hooks(selkie_node *node);

/* Returns true if the identity's generation is plausible: at most 2^47 above the wall-clock time. A later process at
 * that address can then always take a higher generation (P41.7). */
bool signed_data_can_outbid(const selkie_node *node, const struct selkie_inet *identity);

#endif
