#include "node/kv/signing.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/fnv.h"
#include "base/panic.h"
#include "node/core/codec.h"
#include "node/kv/store.h"
#include "node/members/signed_data.h"

#define KV_TIME_AHEAD_MAX (UINT64_C(1) << 61)

/* ---- Rights (P43.3) ---- */

/* Returns what follows the prefix, or NULL if the text does not begin with it. */
static const char *skip_prefix(const char *text, const char *prefix) {
    return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* The agent keeps the records of a job under selkie/jobs/HASH/. */
static bool allows_job_key(const char *rights, const char *key) {
    const char *rest = skip_prefix(key, SELKIE_KV_RESERVED_PREFIX "jobs/");
    if (rest == NULL) {
        return false;
    }
    struct pattern name;
    for (const char *list = rights; rights_next_pattern(&list, RIGHT_JOB, &name);) {
        char hash[sizeof "0123456789abcdef/"];
        snprintf(hash, sizeof hash, "%016" PRIx64 "/", fnv64_add(FNV64_INIT, name.text, name.size));
        if (skip_prefix(rest, hash) != NULL) {
            return true;
        }
    }
    return rights_allow(rights, RIGHT_JOB, "");
}

/* The agent reports the lost instances of a service as selkie/lost/SERVICE, and under selkie/lost/SERVICE/. */
static bool allows_service_key(const char *rights, const char *key) {
    const char *rest = skip_prefix(key, SELKIE_KV_RESERVED_PREFIX "lost/");
    char service[SELKIE_KV_KEY_MAX + 1];
    if (rest == NULL) {
        return false;
    }
    snprintf(service, sizeof service, "%.*s", (int)strcspn(rest, "/"), rest);
    return rights_allow(rights, RIGHT_SERVICE, service);
}

static bool is_key_of_member(const char *key, const char *member) {
    return member != NULL && skip_prefix(skip_prefix(skip_prefix(key, "members/"), member), "/") != NULL;
}

static const char *terminate_key(char key[SELKIE_KV_KEY_MAX + 1], const struct kv_update *update) {
    memcpy(key, update->key, update->key_size);
    key[update->key_size] = '\0';
    return key;
}

static bool allows_update(const char *rights, const char *member, const struct kv_update *update) {
    char key[SELKIE_KV_KEY_MAX + 1];
    terminate_key(key, update);
    if (!rights_allow(rights, RIGHT_STORE_READ, NULL)) {
        return false;
    }
    if (rights_allow(rights, RIGHT_STORE, key) || allows_job_key(rights, key)) {
        return true;
    }
    return update->is_ephemeral ? is_key_of_member(key, member) : allows_service_key(rights, key);
}

bool kv_may_write(const selkie_node *node, const struct kv_update *update) {
    return trust_own(node) == NULL || allows_update(trust_own(node)->rights, kv_own_name(node), update);
}

int kv_require_write(selkie_node *node, const struct kv_update *update) {
    char key[SELKIE_KV_KEY_MAX + 1];
    if (trust_is_revoked(node)) {
        return SELKIE_NODE_E_REVOKED;
    }
    return kv_may_write(node, update) ? 0 : trust_refuse(node, RIGHT_STORE, terminate_key(key, update));
}

/* Returns "" unless the member has signed data. */
static const char *rights_of(const selkie_node *node, const struct selkie_inet *member) {
    struct signed_data data;
    return signed_data_find(node, member, &data) ? data.certificate.rights : "";
}

bool kv_is_unrestricted(const selkie_node *node, const struct selkie_inet *neighbour) {
    return trust_accepts_unsigned(node) || rights_allow(rights_of(node, neighbour), RIGHT_STORE, "");
}

enum kv_ownership kv_check_owner(const selkie_node *node, const struct selkie_inet *member,
                                 const struct kv_signer *signer) {
    struct selkie_member active;
    struct signed_data data;
    if (trust_accepts_unsigned(node)) {
        return KV_OWNER_CONFIRMED;
    }
    if (node_same_identity(member, &node->kv->own.identity)) {
        data.certificate = *trust_own(node);
    } else if (!kv_find_active(node, member, &active) || !signed_data_find(node, member, &data)) {
        return KV_OWNER_UNKNOWN;
    }
    const bool has_name = signer != NULL && strcmp(signer->certificate.name, data.certificate.name) == 0;
    return has_name ? KV_OWNER_CONFIRMED : KV_OWNER_FORGED;
}

/* ---- Signatures (P43.1) ---- */

struct signed_object {
    unsigned char bytes[SELKIE_KV_KEY_MAX + 256];
    size_t size;
};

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

struct kv_entry *kv_put_signed(selkie_node *node, struct kv_entry *old, struct kv_update update) {
    struct kv_signer *signer = kv_signers_add(node, trust_own(node));
    unsigned char signature[SIGNATURE_SIZE];
    struct signed_object object;
    if (signer == NULL) {
        return NULL;
    }
    update.signature.signer = signer;
    update.signature.signer_id = signer->id;
    update.signature.is_lasting = update.is_lasting;
    update.signature.bytes = signature;
    write_signed_object(&update, &object);
    trust_sign(node, signature, CONTEXT_RECORD, object.bytes, object.size);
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

static bool refuse_update(selkie_node *node, const struct kv_link *link, const struct kv_update *update,
                          const char *reason) {
    const struct kv_signer *signer = update->signature.signer;
    char details[256];
    snprintf(details, sizeof details, "a record of the key-value store%s%s %s", signer != NULL ? " by " : "",
             signer != NULL ? signer->certificate.name : "", reason);
    problem_report(node, PROBLEM_UNAUTHENTIC, link != NULL ? &link->peer : NULL, details);
    return false;
}

/* P43.3. Whether the signer is still valid is a separate question. */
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
    if (update->time > KV_TIME_AHEAD_MAX + kv_wall_clock(node)) { /* P43.5 */
        return refuse_update(node, link, update, "has a time that no clock has");
    }
    return allows_update(certificate->rights, signature->author, update) ||
           trust_check_right(node, certificate, RIGHT_STORE, terminate_key(key, update));
}

/* Returns the time of a delete, or when a value expires, by its author's clock. */
static uint64_t signed_end(const struct kv_update *update) {
    return update->time + update->signature.ttl_us;
}

/* P43.6: a signature stays valid after we have forgotten the tombstone that ended its record. Ephemeral entries need no
 * such rule, because their member deletes those that return. */
static bool may_be_replay(const selkie_node *node, const struct kv_entry *ours, const struct kv_update *update) {
    const struct kv_tombstones *tombstones = &node->kv->tombstones;
    const bool has_ttl = update->signature.ttl_us != 0;
    if (!kv_is_synced(node) || update->is_ephemeral || (ours != NULL && update->is_tombstone)) {
        return false;
    }
    if (ours != NULL && kv_entry_has_version(ours, update)) {
        return ours->is_tombstone && has_ttl && signed_end(update) <= kv_wall_clock(node);
    }
    const bool has_long_expired = has_ttl && signed_end(update) + tombstones->brief_us <= kv_wall_clock(node);
    return has_long_expired || update->time <= max_u64(tombstones->horizon, tombstones->claimed_horizon);
}

/* P43.5: the time that is left is not signed, so our clock limits what a neighbour without the right can do with it. */
static void correct_time_left(const selkie_node *node, const struct kv_entry *ours, struct kv_update *update) {
    const uint64_t end = signed_end(update);
    const uint64_t wall_clock = kv_wall_clock(node);
    const uint64_t expected_us = end - min_u64(end, wall_clock);
    if (update->is_tombstone) {
        const uint64_t lifetime_us = kv_tombstone_lifetime(node, update);
        const uint64_t age_us = min_u64(wall_clock - min_u64(end, wall_clock), lifetime_us);
        update->ttl_us = min_u64(max_u64(update->ttl_us, lifetime_us - age_us), lifetime_us);
    } else if (update->ttl_us != 0 && update->ttl_us + KV_CLOCK_SKEW_US < expected_us) {
        update->is_estimated = true; /* so another member can return the value (P39.6) */
    } else if (ours != NULL && ours->is_tombstone && kv_entry_has_version(ours, update) && expected_us > 0) {
        update->ttl_us = min_u64(update->ttl_us, expected_us);
    }
}

bool kv_admit(selkie_node *node, const struct kv_link *link, const struct kv_entry *ours, struct kv_update *update) {
    const struct kv_signature *signature = &update->signature;
    if (link != NULL && kv_signer_is_orphaned(node, signature->signer)) { /* P43.8 */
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
    if (!update->is_tombstone) {
        update->ttl_us = min_u64(update->ttl_us, signature->ttl_us); /* P43.5 */
    }
    if (link == NULL || trust_accepts_unsigned(node) || allows_update(rights_of(node, &link->peer), NULL, update)) {
        return true;
    }
    if (may_be_replay(node, ours, update)) {
        return refuse_update(node, link, update, "is old, and its sender may not write the key");
    }
    correct_time_left(node, ours, update);
    return true;
}
