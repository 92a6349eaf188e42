/* The certificates that have signed our records. Each is stored once, and sent once to each receiver (P43.2). Whether a
 * certificate is still valid is stored in its *signer*, to which the entries point. So a revocation changes no shared
 * entry.
 *
 * A signer stays allocated while an entry refers to it, or while a link or file that has brought it (received_from) may
 * still bring updates that it has signed. An *untrusted* certificate is not from one of our authorities. */
#ifndef SELKIE_NODE_KV_SIGNERS_H
#define SELKIE_NODE_KV_SIGNERS_H

#include "selkie/node.h"

#include "base/list.h"
#include "node/credentials/trust.h"
#include "node/kv/records.h"
#include "node/kv/space.h"
#include "node/kv/tree.h"

struct kv_signer {
    struct kv_tree by_id;
    struct list_link link;
    uint64_t id;                    /* a hash of the certificate */
    struct certificate certificate; /* points to `bytes` */
    enum validity validity;
    bool is_unverified;  /* it is untrusted, but the authorities have changed since we checked that */
    bool is_restricted;  /* it lacks `store:*` */
    uint64_t references; /* entries, including those that only wait for their report */

    /* Receivers of the queue, as bits. */
    uint64_t sent_to;
    uint64_t received_from; /* these may refer to it, so it stays */

    /* Of its entries; entries.c maintains them. */
    uint64_t shared_count, digest;
    struct kv_tombstone_set tombstones[KV_SPACES][KV_TOMBSTONE_KINDS];

    unsigned char bytes[];
};

struct kv_signers {
    struct kv_tree *by_id;
    struct list all;
    uint64_t count;
    bool has_unverified;
};

uint64_t kv_signer_id(const struct certificate *certificate);

/* Sets the signer of an update that was read. Returns false if it is signed, and we lack the certificate. */
bool kv_signers_resolve(const selkie_node *node, struct kv_signature *signature);

/* Finds or adds a signer. Returns NULL if out of memory. Call kv_signer_free_if_unused afterwards. */
struct kv_signer *kv_signers_add(selkie_node *node, const struct certificate *certificate);
void kv_signer_free_if_unused(selkie_node *node, struct kv_signer *signer);

/* A link or a file, given as a bit, has brought a certificate. Returns false if out of memory. */
bool kv_signers_receive(selkie_node *node, const struct certificate *certificate, uint64_t sender_bit);

/* Forgets what was sent to, and what was received from, these receivers. */
void kv_signers_forget(selkie_node *node, uint64_t sent_to, uint64_t received_from);

/* Returns how many of the certificates that this link has brought no entry uses. */
uint64_t kv_signers_count_unused(const selkie_node *node, uint64_t sender_bit);

/* Checks all signers against the current revocations, and against the authorities if those have changed. Returns true
 * if the validity of a signer has changed. Call it again while has_unverified is set. */
bool kv_signers_review(selkie_node *node, bool have_authorities_changed);

/* ---- These take NULL for the signer of an unsigned record ---- */

/* P43.8: such records are neither sent nor accepted. */
bool kv_signer_is_orphaned(const selkie_node *node, const struct kv_signer *signer);

/* P43.9. Always false if this node has no certificate. */
bool kv_signer_needs_endorsement(const selkie_node *node, const struct kv_signer *signer);

/* Totals of the shared entries, except for the digest, which covers all visible entries. */
struct kv_signer_totals {
    uint64_t orphans, unsigned_records, unendorsed_records;
    uint64_t replicated_digest; /* without the orphans */
};

struct kv_signer_totals kv_signers_total(const selkie_node *node);

#endif
