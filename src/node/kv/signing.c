#include "node/kv/signing.h"

#include <stdio.h>

#include "base/panic.h"
#include "node/core/codec.h"
#include "node/kv/key_rights.h"
#include "node/kv/store.h"
#include "node/members/signed_data.h"
#include "selkie/private/kv.h"

#define KV_TIME_AHEAD_MAX (UINT64_C(1) << 61)

/* ---- Rights (P43.3) ---- */

bool kv_may_write(const selkie_node *node, const struct kv_update *update) {
    return trust_own(node) == NULL || kv_rights_allow(trust_own(node)->rights, tags_own_name(node), update);
}

int kv_require_write(selkie_node *node, const struct kv_update *update) {
    char key[SELKIE_KV_KEY_MAX + 1];
    if (trust_is_revoked(node)) {
        return SELKIE_NODE_E_REVOKED;
    }
    return kv_may_write(node, update) ? 0 : trust_refuse(node, RIGHT_STORE, kv_terminate_key(key, update));
}

/* Returns "" unless the member has signed data. */
static const char *rights_of(const selkie_node *node, const struct selkie_inet *member) {
    struct signed_data data;
    return signed_data_find(node, member, &data) ? data.certificate.rights : "";
}

bool kv_is_unrestricted(const selkie_node *node, const struct selkie_inet *neighbour) {
    return trust_accepts_unsigned(node) || rights_allow(rights_of(node, neighbour), RIGHT_STORE, "");
}

/* Returns true if a neighbour may write every key with the horizon's prefix. We test that with one made-up key: the
 * prefix followed by "\1". No right can name a key with a control character, so only a right for the whole prefix
 * allows that key. */
bool kv_may_give_horizon(const selkie_node *node, const struct selkie_inet *neighbour,
                         const struct kv_horizon_record *horizon) {
    char key[KV_HORIZON_PREFIX_MAX + 1];
    memcpy(key, horizon->prefix, horizon->size);
    key[horizon->size] = '\1';
    const struct kv_update update = {.key = key, .key_size = (size_t)horizon->size + 1};
    return trust_accepts_unsigned(node) || kv_rights_allow(rights_of(node, neighbour), NULL, &update);
}

/* Compares the signer's name with the certified name of `member`. The result is UNKNOWN if that member is not active or
 * its signed data is missing. While we accept unsigned records, no entry counts as FORGED. */
enum kv_ownership kv_check_owner(const selkie_node *node, const struct selkie_inet *member,
                                 const struct kv_signer *signer) {
    struct selkie_member active;
    struct signed_data data;
    if (trust_accepts_unsigned(node)) { /* even then, a member whose data is revoked is not confirmed (P41.5) */
        const bool is_unlisted =
            node->trust != NULL && kv_find_active(node, member, &active) && signed_data_is_missing(node, &active);
        return is_unlisted ? KV_OWNER_UNKNOWN : KV_OWNER_CONFIRMED;
    }
    if (node_same_identity(member, &node->kv->own.identity)) {
        data.certificate = *trust_own(node);
    } else if (!kv_find_active(node, member, &active) || !signed_data_find(node, member, &data)) {
        return KV_OWNER_UNKNOWN;
    }
    const bool has_owner_name = signer != NULL && strcmp(signer->certificate.name, data.certificate.name) == 0;
    return has_owner_name ? KV_OWNER_CONFIRMED : KV_OWNER_FORGED;
}

/* ---- Signatures (P43.1) ---- */

struct signed_object {
    unsigned char bytes[SELKIE_KV_KEY_MAX + 256];
    size_t size;
};

/* Serializes what the signature of an update covers. It has the hash of the value instead of the value, so that the
 * tombstone of an expired value can still be verified. */
static void write_signed_object(const struct kv_update *update, struct signed_object *object) {
    struct selkie_writer out = {object->bytes, sizeof object->bytes, false};
    unsigned char value_hash[KV_VALUE_HASH_SIZE];
    kv_update_hash_value(update, value_hash);
    selkie_put_u8(&out, (uint8_t)update->key_size);
    selkie_put(&out, update->key, update->key_size);
    selkie_put_u8(&out, update->is_ephemeral);
    if (update->is_ephemeral) {
        codec_put_marked_identity(&out, &update->member);
    }
    selkie_put_u64(&out, update->time);
    selkie_put_u64(&out, update->tag);
    kv_signature_write_fields(&out, &update->signature);
    if (!update->signature.is_delete) {
        selkie_put(&out, value_hash, sizeof value_hash);
    }
    SELKIE_ASSERT(!out.failed);
    object->size = sizeof object->bytes - out.left;
}

void selkie_node_kv_skip_signatures(selkie_node *node) {
    if (node->kv != NULL) {
        node->kv->skips_signatures = true;
    }
}

struct kv_entry *kv_put_signed(selkie_node *node, struct kv_entry *old, struct kv_update update) {
    struct kv_signer *signer = kv_signers_add(node, trust_own(node));
    unsigned char signature[SIGNATURE_SIZE] = {0};
    struct signed_object object;
    if (signer == NULL) {
        return NULL;
    }
    update.signature.signer = signer;
    update.signature.signer_id = signer->id;
    update.signature.is_lasting = update.is_lasting;
    update.signature.bytes = signature;
    if (!node->kv->skips_signatures) {
        write_signed_object(&update, &object);
        trust_sign(node, signature, CONTEXT_RECORD, object.bytes, object.size);
    }
    struct kv_entry *entry = kv_entries_put(node, old, &update, KV_ALL_LINKS);
    kv_signer_free_if_unused(node, signer);
    return entry;
}

static bool has_valid_signature(const struct kv_update *update) {
    const struct kv_signature *signature = &update->signature;
    struct signed_object object;
    write_signed_object(update, &object);
    return signature_is_valid(signature->bytes, CONTEXT_RECORD, object.bytes, object.size,
                              signature->signer->certificate.signing_key);
}

/* ---- Records from elsewhere ---- */

/* Logs why an update is refused, and returns false. */
static bool refuse_update(selkie_node *node, const struct kv_link *link, const struct kv_update *update,
                          const char *reason) {
    const struct kv_signer *signer = update->signature.signer;
    char details[256];
    if (signer != NULL) {
        snprintf(details, sizeof details, "a record of the key-value store by %s %s", signer->certificate.name, reason);
    } else {
        snprintf(details, sizeof details, "a record of the key-value store %s", reason);
    }
    problem_report(node, PROBLEM_UNAUTHENTIC, link != NULL ? &link->peer : NULL, details);
    return false;
}

/* Returns true if the signature is correct, and the signer may write this key under this author's name (P43.3).
 * Otherwise logs why not. The caller checks whether the signer's certificate is still valid. */
static bool verify_update(selkie_node *node, const struct kv_link *link, const struct kv_update *update) {
    const struct kv_signature *signature = &update->signature;
    char key[SELKIE_KV_KEY_MAX + 1];
    if (signature->signer == NULL) {
        return refuse_update(node, link, update, "has no trusted certificate");
    }
    const struct certificate *certificate = &signature->signer->certificate;
    if (!has_valid_signature(update)) {
        return refuse_update(node, link, update, "has an invalid signature");
    }
    if (signature->endorsements == 0 && !certified_name_covers(certificate->name, signature->author)) {
        return refuse_update(node, link, update, "names another author");
    }
    if (update->is_ephemeral && kv_check_owner(node, &update->member, signature->signer) == KV_OWNER_FORGED) {
        return refuse_update(node, link, update, "belongs to another member");
    }
    if (update->time > KV_TIME_AHEAD_MAX + kv_wall_clock(node)) { /* P43.5: a later write must be able to exceed it */
        return refuse_update(node, link, update, "has a time that no clock has");
    }
    if (kv_rights_allow(certificate->rights, signature->author, update)) {
        return true;
    }
    /* The signer may not write this key, and it only remains to log why. If it lacks the `store:` right,
     * trust_check_right logs that and returns false. If it has that right, the key must be that of a service instance,
     * which needs `service:` instead. */
    if (trust_check_right(node, certificate, RIGHT_STORE, kv_terminate_key(key, update))) {
        return refuse_update(node, link, update, "describes an instance without the right to its service");
    }
    return false;
}

/* Reports an update that we refuse as a possible replay (P43.18), and notes its key, so that this session confirms no
 * write to that key (P43.16). Members drop a tombstone at different times, so refusing a tombstone is routine, and is
 * not noted unless it would end a value. */
static void note_possible_replay(selkie_node *node, struct kv_link *link, const struct kv_entry *ours,
                                 const struct kv_update *update) {
    char key[SELKIE_KV_KEY_MAX + 1];
    if (update->is_tombstone && (ours == NULL || ours->is_tombstone)) {
        return;
    }
    problem_report(node, PROBLEM_KV_REPLAY, &link->peer, kv_terminate_key(key, update));
    if (ours == NULL || !kv_entry_has_version(ours, update)) {
        kv_link_note_refusal(node, link, update);
    }
}

/* Refuses a relayed update that may be a replay (P43.6), and otherwise corrects its remaining TTL, which is not signed
 * (P43.5). An update is *relayed* once it has passed a member that may not write its key. It keeps that flag even if a
 * member with the right forwards it later, because that member may have got it from the relay (P43.17). */
static bool admit_from_neighbour(selkie_node *node, struct kv_link *link, const struct kv_entry *ours,
                                 struct kv_update *update) {
    const bool is_from_owner = update->is_ephemeral && node_same_identity(&link->peer, &update->member);
    const bool is_from_writer = is_from_owner || kv_rights_allow(rights_of(node, &link->peer), NULL, update);
    if (!is_from_writer) {
        update->is_relayed = true;
    }
    if (update->is_relayed && kv_may_be_replay(node, ours, update)) {
        note_possible_replay(node, link, ours, update);
        return false;
    }
    if (update->is_tombstone && !kv_is_unrestricted(node, &link->peer)) {
        kv_correct_tombstone(node, update);
    } else if (!update->is_tombstone && update->is_relayed) {
        kv_correct_value(node, ours, update);
    }
    return true;
}

bool kv_admit(selkie_node *node, struct kv_link *link, const struct kv_entry *ours, struct kv_update *update) {
    const struct kv_signature *signature = &update->signature;
    if (link != NULL && kv_signer_is_orphaned(node, signature->signer)) { /* P43.8: orphans are not replicated */
        const enum validity validity = signature->signer != NULL ? signature->signer->validity : CERTIFICATE_UNTRUSTED;
        return refuse_update(node, link, update, signature->bytes != NULL ? validity_text(validity) : "is not signed");
    }
    if (signature->bytes == NULL) {
        return true;
    }
    node->kv->links.is_yielding = true; /* P43.4: a frame of signed records takes several milliseconds */
    if (!verify_update(node, link, update)) {
        return false;
    }
    /* P43.10: a copy of a value that we hold brings only a signature, and our TTL stays. */
    const bool keeps_our_timer = ours != NULL && !ours->is_tombstone && kv_entry_has_version(ours, update);
    if (!update->is_tombstone && !keeps_our_timer) {
        /* P43.5: the remaining TTL must not exceed the signed TTL. If we have to shorten it noticeably, an endorser may
         * have signed too short a TTL. So the expiry then counts as an estimate, and a member that still has the value
         * can restore it. */
        if (update->ttl_us > signature->ttl_us + KV_CLOCK_SKEW_US) {
            update->is_estimated = true;
        }
        update->ttl_us = min_u64(update->ttl_us, signature->ttl_us);
    }
    if (link == NULL || trust_accepts_unsigned(node)) {
        return true;
    }
    return admit_from_neighbour(node, link, ours, update);
}
