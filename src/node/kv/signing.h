/* Signs our records, and decides whether a record from elsewhere is authentic and allowed (P43.1 to P43.4).
 *
 * `ours` is our entry for the key, or NULL. A *relay* is a neighbour that forwards a record whose key it may not write.
 * The *owner* of an ephemeral entry is the member that it belongs to. An *endorser* signs a copy of another member's
 * record. An *orphan* has no valid signer, on a member that accepts only signed records. */
#ifndef SELKIE_NODE_KV_SIGNING_H
#define SELKIE_NODE_KV_SIGNING_H

#include "node/kv/entry.h"
#include "node/kv/link.h"

/* Returns true if this node may write the key of the update, or has no certificate. */
bool kv_may_write(const selkie_node *node, const struct kv_update *update);

/* The same for a public call. Returns 0, NOT_ALLOWED or REVOKED. */
int kv_require_write(selkie_node *node, const struct kv_update *update);

/* Like kv_entries_put for all links, but first signs the update with our certificate. The caller has set the fields of
 * update.signature that describe the write. */
struct kv_entry *kv_put_signed(selkie_node *node, struct kv_entry *old, struct kv_update update);

/* Returns true if an update that would replace `ours`, which may be NULL, is valid, and otherwise logs why not. It also
 * corrects the unsigned fields. `link` has brought it; NULL: a file that is merged on purpose. */
bool kv_admit(selkie_node *node, struct kv_link *link, const struct kv_entry *ours, struct kv_update *update);

/* P43.3: whether the data of a member has the certified name that has signed one of its ephemeral entries. */
enum kv_ownership { KV_OWNER_CONFIRMED, KV_OWNER_UNKNOWN, KV_OWNER_FORGED };
enum kv_ownership kv_check_owner(const selkie_node *node, const struct selkie_inet *member,
                                 const struct kv_signer *signer);

/* Returns true if this neighbour has `store:*`, or we accept unsigned records from anybody. */
bool kv_is_unrestricted(const selkie_node *node, const struct selkie_inet *neighbour);

/* P43.15: returns true if a neighbour may write all keys that a horizon covers. */
bool kv_may_give_horizon(const selkie_node *node, const struct selkie_inet *neighbour,
                         const struct kv_horizon_record *horizon);

#endif
