#include "node/kv/signers.h"

#include <sodium.h>

#include "base/panic.h"
#include "node/kv/store.h"

enum { KV_LIMIT_PER_SIGNER = 4096, KV_UNTRUSTED_SIGNERS_MIN = 256, KV_VERIFICATIONS_PER_REVIEW = 32 };

uint64_t kv_signer_id(const struct certificate *certificate) {
    unsigned char hash[crypto_generichash_BYTES_MIN];
    uint64_t id = 0;
    crypto_generichash(hash, sizeof hash, certificate->bytes, certificate->size, NULL, 0);
    selkie_get_u64(&(struct selkie_reader){hash, sizeof hash, false}, &id);
    return id;
}

static int order_by_id(const void *id, const struct kv_tree *at) {
    return kv_compare(*(const uint64_t *)id, CONTAINER_OF(at, struct kv_signer, by_id)->id);
}

static struct kv_signer *find_signer(const selkie_node *node, uint64_t id) {
    return CONTAINER_OF(kv_tree_find(node->kv->signers.by_id, &id, order_by_id), struct kv_signer, by_id);
}

bool kv_signers_resolve(const selkie_node *node, struct kv_signature *signature) {
    if (signature->bytes == NULL) {
        signature->signer = NULL;
        return true;
    }
    signature->signer = find_signer(node, signature->signer_id);
    return signature->signer != NULL;
}

struct kv_signer *kv_signers_add(selkie_node *node, const struct certificate *certificate) {
    struct kv_signers *signers = &node->kv->signers;
    const uint64_t id = kv_signer_id(certificate);
    struct kv_signer *signer = find_signer(node, id);
    if (signer != NULL) {
        return signer;
    }
    signer = node_allocate(node, sizeof *signer + certificate->size);
    if (signer == NULL) {
        return NULL;
    }
    *signer = (struct kv_signer){.id = id, .is_restricted = !rights_allow(certificate->rights, RIGHT_STORE, "")};
    signer->certificate = certificate_copy(certificate, signer->bytes);
    signer->validity = trust_verify(node, &signer->certificate);
    kv_tree_insert(&signers->by_id, &signer->by_id, &id, order_by_id);
    list_append(&signers->all, &signer->link);
    signers->count++;
    return signer;
}

void kv_signer_free_if_unused(selkie_node *node, struct kv_signer *signer) {
    struct kv_signers *signers = &node->kv->signers;
    if (signer == NULL || signer->references > 0 || signer->received_from != 0) {
        return;
    }
    kv_tree_remove(&signers->by_id, &signer->by_id, &signer->id, order_by_id);
    list_remove(&signers->all, &signer->link);
    signers->count--;
    node_release(node, signer, sizeof *signer + signer->certificate.size);
}

static uint64_t count_untrusted(const selkie_node *node) {
    uint64_t count = 0;
    LIST_EACH (signer, &node->kv->signers.all, struct kv_signer, link) {
        if (signer->validity == CERTIFICATE_UNTRUSTED) {
            count++;
        }
    }
    return count;
}

/* P43.2: anybody can make up untrusted certificates, so their number is limited. Trusted ones do not count. At the
 * limit a new certificate loses, and its update stalls us. The retry reopens that link, which frees the certificates
 * that only the link has held. If entries use them all, the stall lasts until those entries are gone, or until we trust
 * their authority: dropping a certificate would drop data. */
static bool may_keep_untrusted(const selkie_node *node, const struct kv_signer *signer) {
    const uint64_t count_max = max_u64(node->kv->limit / KV_LIMIT_PER_SIGNER, KV_UNTRUSTED_SIGNERS_MIN);
    const bool is_known = signer->references > 0 || signer->received_from != 0;
    if (!trust_accepts_unsigned(node)) {
        return false;
    }
    return is_known || node->kv->signers.count <= count_max || count_untrusted(node) <= count_max;
}

/* Keeps a received certificate for the updates that follow it. An untrusted certificate from a link is dropped again,
 * unless we accept unsigned records and have room for it. */
bool kv_signers_receive(selkie_node *node, const struct certificate *certificate, uint64_t sender_bit) {
    struct kv_signer *signer = kv_signers_add(node, certificate);
    if (signer == NULL) {
        return false;
    }
    const bool is_from_file = sender_bit == KV_FILE_BIT || sender_bit == KV_MERGE_BIT;
    if (is_from_file || signer->validity != CERTIFICATE_UNTRUSTED || may_keep_untrusted(node, signer)) {
        signer->received_from |= sender_bit;
    }
    kv_signer_free_if_unused(node, signer);
    return true;
}

void kv_signers_forget(selkie_node *node, uint64_t sent_to, uint64_t received_from) {
    LIST_EACH_SAFE (signer, &node->kv->signers.all, struct kv_signer, link) {
        signer->sent_to &= ~sent_to;
        signer->received_from &= ~received_from;
        kv_signer_free_if_unused(node, signer);
    }
}

uint64_t kv_signers_count_unused(const selkie_node *node, uint64_t sender_bit) {
    uint64_t count = 0;
    LIST_EACH (signer, &node->kv->signers.all, struct kv_signer, link) {
        if (signer->references == 0 && (signer->received_from & sender_bit) != 0) {
            count++;
        }
    }
    return count;
}

bool kv_signers_review(selkie_node *node, bool have_authorities_changed) {
    struct kv_signers *signers = &node->kv->signers;
    unsigned verifications = 0;
    bool has_changed = false;
    signers->has_unverified = false;
    LIST_EACH (signer, &signers->all, struct kv_signer, link) {
        const enum validity former = signer->validity;
        if (former != CERTIFICATE_UNTRUSTED) {
            signer->is_unverified = false;
            signer->validity = trust_recheck(node, &signer->certificate);
        } else if (signer->is_unverified || have_authorities_changed) {
            /* A new authority may have signed it. Verifying is slow, so each call verifies only a few signers. */
            signer->is_unverified = verifications == KV_VERIFICATIONS_PER_REVIEW;
            if (signer->is_unverified) {
                signers->has_unverified = true;
            } else {
                signer->validity = trust_verify(node, &signer->certificate);
                verifications++;
            }
        }
        if (signer->validity != former) {
            has_changed = true;
        }
    }
    return has_changed;
}

/* ---- Orphans ---- */

static bool is_valid_signer(const struct kv_signer *signer) {
    return signer != NULL && signer->validity == CERTIFICATE_VALID;
}

bool kv_signer_is_orphaned(const selkie_node *node, const struct kv_signer *signer) {
    return node->trust != NULL && !is_valid_signer(signer) && !trust_accepts_unsigned(node);
}

bool kv_signer_needs_endorsement(const selkie_node *node, const struct kv_signer *signer) {
    const struct certificate *own = trust_own(node);
    return own != NULL && (!is_valid_signer(signer) || signer->certificate.authority != own->authority);
}

static void add_to_totals(const selkie_node *node, const struct kv_signer *signer, uint64_t count, uint64_t digest,
                          struct kv_signer_totals *totals) {
    if (kv_signer_is_orphaned(node, signer)) {
        totals->orphans += count;
    } else {
        totals->replicated_digest += digest;
    }
    if (kv_signer_needs_endorsement(node, signer)) {
        totals->unendorsed_records += count;
    }
}

/* Adds up the counts of all signers. The unsigned entries have no signer, so their count and digest are what remains of
 * the store's totals. */
struct kv_signer_totals kv_signers_total(const selkie_node *node) {
    struct kv_signer_totals totals = {0};
    uint64_t unsigned_count = node->kv->entries.shared_count;
    uint64_t unsigned_digest = node->kv->entries.digest;
    LIST_EACH (signer, &node->kv->signers.all, struct kv_signer, link) {
        add_to_totals(node, signer, signer->shared_count, signer->digest, &totals);
        SELKIE_ASSERT(signer->shared_count <= unsigned_count);
        unsigned_count -= signer->shared_count;
        unsigned_digest -= signer->digest;
    }
    add_to_totals(node, NULL, unsigned_count, unsigned_digest, &totals);
    totals.unsigned_records = trust_own(node) != NULL ? unsigned_count : 0;
    return totals;
}
