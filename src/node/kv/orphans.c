#include "node/kv/orphans.h"

#include "base/versioned.h"
#include "node/kv/kv.h"
#include "node/kv/merge.h"
#include "node/kv/signing.h"
#include "node/kv/store.h"

enum { KV_REVIEW_STEPS = 4096, KV_STEPS_PER_SIGNATURE = 64 }; /* a few milliseconds in each run */

/* ---- Reviews (P43.12) ---- */

static struct kv_trust_state current_trust_state(const selkie_node *node) {
    struct kv_trust_state state = {.own_id = trust_own(node) != NULL ? kv_signer_id(trust_own(node)) : 0,
                                   .accepts_unsigned = trust_accepts_unsigned(node)};
    for (uint32_t i = 0; node->trust != NULL && i < node->trust->authority_count; i++) {
        state.authorities += node->trust->authorities[i].id;
    }
    return state;
}

void kv_review_init(selkie_node *node) {
    node->kv->review.state = current_trust_state(node);
}

/* P41.5: hides the ephemeral entries of the members without valid signed data. kv_review_run would hide them too, but
 * it works in steps and can take a while. */
static void hide_unlisted_members(selkie_node *node) {
    struct selkie_member member;
    for (struct selkie_cursor cursor = {0}; selkie_next(node->engine, &cursor, &member);) {
        const struct selkie_inet identity = node_identity_of(&member);
        if (!selkie_inet_same_address(&identity, node_self(node)) && signed_data_is_missing(node, &member)) {
            kv_ephemeral_hide(node, &identity);
        }
    }
}

/* Checks the signers again. If a signer, the authorities or our own certificate have changed, reopens all links and
 * starts a review. */
void kv_review(selkie_node *node) {
    struct kv *kv = node->kv;
    if (kv == NULL) {
        return;
    }
    const struct kv_trust_state former = kv->review.state;
    const struct kv_trust_state state = current_trust_state(node);
    const bool has_trust_changed =
        state.authorities != former.authorities || state.accepts_unsigned != former.accepts_unsigned;
    const bool has_signer_changed = kv_signers_review(node, has_trust_changed);
    if (!has_trust_changed && !has_signer_changed && state.own_id == former.own_id) {
        return;
    }
    if (has_trust_changed) {
        kv_file_rewrite(node); /* for its fingerprints */
        hide_unlisted_members(node);
    }
    if (!kv_is_announced(node)) {
        /* Without the right store-read, our store falls behind. */
        kv->sync.has_met_member = kv->sync.has_met_machine = false;
    }

    /* An update that we have refused, or that lost to what is now an orphan, may count now. */
    for (unsigned i = 0; i < kv->links.count; i++) {
        kv_link_break(node, kv->links.all[i], 0);
    }
    kv->review = (struct kv_review){.state = state, .is_running = true};
    kv->announced.kind = KV_PEER_UNKNOWN; /* forces an announcement: our right to the store may have changed */
    (void)kv_peers_announce(node);
    kv_topology_review_soon(node); /* which tries again if that has failed */
    kv_wake(node);
}

/* Writes our ephemeral entry again if it was not signed with our current certificate. If we may no longer write its key
 * and it is an orphan, removes it. An entry of our current certificate stays even if that is revoked, so that the next
 * credential can sign it. Returns false if out of memory. */
static bool review_own_entry(selkie_node *node, struct kv_entry *entry) {
    const struct kv_signer *signer = kv_entry_signer(entry);
    const uint64_t signer_id = signer != NULL ? signer->id : 0;
    if (signer_id == node->kv->review.state.own_id) {
        return true;
    }
    const int error = kv_write(node, kv_entry_to_update(node, entry));
    if (error == SELKIE_NODE_E_NOT_ALLOWED && kv_entry_is_orphan(node, entry)) {
        kv_entries_remove(node, entry);
    }
    return error != SELKIE_NODE_E_NO_MEMORY;
}

/* Timer: continues the review. Hides, shows or removes the ephemeral entries of other members, and signs our own again
 * if our certificate has changed. */
void kv_review_run(selkie_node *node) {
    struct kv_review *review = &node->kv->review;
    if (node->kv->signers.has_unverified) { /* until they are verified, we cannot tell the orphans */
        kv_review(node);
        kv_wake(node);
        return;
    }
    for (unsigned steps = 0; review->is_running; steps++) {
        if (steps >= KV_REVIEW_STEPS) {
            kv_wake(node);
            return;
        }
        const struct kv_cursor cursor_before_entry = review->cursor;
        struct kv_entry *entry = kv_entries_next_by_hash(node, &review->cursor, UINT64_MAX);
        /* The pass is complete, but one of our own entries could not be written. Resume at that entry later. */
        if (entry == NULL && review->lacks_memory) {
            review->cursor = review->retry_from;
            review->lacks_memory = false;
            kv_wake_at(node, node->now + KV_RETRY_US);
            return;
        }
        review->is_running = entry != NULL;
        if (entry == NULL || !entry->is_ephemeral) {
            continue;
        }
        if (!node_same_identity(kv_entry_member(entry), &node->kv->own.identity)) {
            kv_ephemeral_review_entry(node, entry);
            continue;
        }
        if (!review->lacks_memory) { /* after a failure we still go on, to hide the entries of others */
            steps += KV_STEPS_PER_SIGNATURE;
            review->lacks_memory = !review_own_entry(node, entry);
            review->retry_from = cursor_before_entry;
        }
    }
}

/* ---- Replacing orphans ---- */

/* Returns true if an orphan loses to a valid record even though that record has an earlier `time` (P43.11). A revoked
 * signer may have written a time far in the future, which would otherwise block the key. So the orphan loses if its
 * signer is revoked, `orphan_time` is in our future, and the valid record is not from before the revocation. */
bool kv_orphan_yields(const selkie_node *node, const struct kv_signer *signer, uint64_t orphan_time, uint64_t time) {
    if (signer == NULL || signer->validity != CERTIFICATE_REVOKED || !kv_signer_is_orphaned(node, signer)) {
        return false;
    }
    const struct authority *authority = trust_find_authority(node, signer->certificate.authority);
    if (authority == NULL) {
        return false;
    }
    const struct held_revocation *held = revocation_set_find(&authority->revocations, signer->certificate.name);
    const bool is_after_revocation = held != NULL && time >= held->revocation.before;
    return is_after_revocation && orphan_time > kv_wall_clock(node) + KV_CLOCK_SKEW_US;
}

/* ---- Endorsing (P43.9) ---- */

/* Returns the fields to sign when we endorse an unsigned entry. Such an entry does not record how it was written, so
 * any tombstone counts as a delete. A value gets its remaining time as the signed TTL, and the time since its write as
 * the *age*. The two are separate because the TTL also limits how long a forwarding member can make the value last
 * (P43.9).
 *
 * For a value from our file, we move our downtime from the age to the TTL. The downtime is only an estimate, and if it
 * is too long, the value would otherwise end too early on other members. */
static struct kv_signature describe_unsigned_write(const selkie_node *node, const struct kv_update *update,
                                                   enum kv_provenance provenance) {
    struct kv_signature signature = {.author = "", .is_delete = update->is_tombstone};
    if (!update->is_tombstone && update->ttl_us != 0) {
        const uint64_t downtime_us = provenance == KV_FROM_FILE ? node->kv->file.downtime_us : 0;
        const uint64_t age_us = max_u64(kv_wall_clock(node), update->time) - update->time;
        signature.ttl_us = update->ttl_us + downtime_us;
        signature.age_us = age_us - min_u64(age_us, downtime_us);
    }
    return signature;
}

/* Replaces the shared entry of a key by a copy that we have signed, if the entry needs that. The copy keeps the version
 * and the author, and counts as our write for later waits. */
int kv_endorse(selkie_node *node, const char *key) {
    if (key == NULL) {
        return SELKIE_NODE_E_INVALID;
    }
    if (node->kv == NULL) {
        return SELKIE_NODE_E_NO_KV;
    }
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    if (trust_own(node) == NULL) {
        return SELKIE_NODE_E_BAD_CREDENTIAL;
    }
    if (node->needs_review) { /* a callback of the host has just revoked somebody */
        kv_review(node);
    }
    struct kv_entry *entry = kv_entries_find(node, &(struct kv_name){key, strlen(key), NULL});
    if (entry == NULL || !kv_signer_needs_endorsement(node, kv_entry_signer(entry))) {
        return 0;
    }
    const struct kv_signer *signer = kv_entry_signer(entry);
    struct kv_update copy = kv_entry_to_update(node, entry);
    const int error = kv_require_write(node, &copy);
    if (error != 0) {
        return error;
    }
    if (signer == NULL) {
        copy.signature = describe_unsigned_write(node, &copy, entry->provenance);
    }
    const char *author = kv_entry_author(entry); /* we must not vouch for a claim that we do not believe */
    copy.signature.author = author != NULL ? author : "";
    copy.is_relayed = false; /* we vouch for it, so that members which have joined since can get it */
    copy.signature.endorsements = (uint8_t)min_u64(copy.signature.endorsements + UINT64_C(1), UINT8_MAX);
    const uint8_t provenance = entry->provenance; /* the copy of an early write can still lose (P39.26) */
    entry = kv_put_signed(node, entry, copy);
    if (entry == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    entry->provenance = provenance;
    kv_note_own_write(node, entry);
    return 0;
}

bool selkie_node_kv_next_record_(const selkie_node *node, const char *after, struct selkie_kv_record *record,
                                 size_t struct_size) {
    if (node->kv == NULL) {
        return false;
    }
    const struct kv_entry *entry = kv_entries_next_shared(node, after != NULL ? after : "");
    if (entry == NULL) {
        return false;
    }
    const struct kv_signer *signer = kv_entry_signer(entry);
    const struct kv_update write = {.key = entry->bytes, .key_size = entry->key_size}; /* to test our right */
    struct selkie_kv_record described = {.key = entry->bytes,
                                         .author = kv_entry_author(entry),
                                         .is_delete = entry->is_tombstone,
                                         .is_orphan = kv_entry_is_orphan(node, entry),
                                         .needs_endorsement = kv_signer_needs_endorsement(node, signer),
                                         .may_endorse = trust_own(node) != NULL && kv_may_write(node, &write)};
    if (signer != NULL) {
        described.signer = signer->certificate.name;
        described.serial = signer->certificate.serial;
    }
    versioned_give(record, struct_size, &described, sizeof described);
    return true;
}
