#include "node/credentials.h"

#include <sodium.h>

#include "base/versioned.h"
#include "node/core/state.h"
#include "node/kv/kv.h"
#include "node/members/data_review.h"
#include "node/members/signed_data.h"
#include "node/messages/inbox.h"
#include "node/messages/outbox.h"
#include "node/transport/pairwise/pairwise.h"

/* ---- The credential ---- */

/* The engine needs its hooks for member data even without a credential, because one of them records the version of our
 * data. */
int credentials_init(selkie_node *node, const char *text, const char *revocations) {
    struct credential credential;
    uint32_t line;
    if (text == NULL) {
        signed_data_set_hooks(node);
        return 0;
    }
    (void)credential_parse(&credential, text, &line); /* the options were validated */
    const int error = trust_set_credential(node, &credential);
    signed_data_set_hooks(node);
    sodium_memzero(&credential, sizeof credential);
    if (error != 0 || revocations == NULL) {
        return error;
    }
    return revocations_from_options(node, revocations);
}

/* Returns 0 if this node can change to this certificate, or else the error. An empty certificate removes the current
 * one, which is refused if the node would then have neither a key nor a certificate. */
static int validate_change(selkie_node *node, const struct certificate *certificate) {
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    if (certificate->bytes == NULL) {
        const bool would_be_unencrypted = node->keys.count == 0 && trust_own(node) != NULL;
        return would_be_unencrypted ? SELKIE_NODE_E_INSECURE : 0;
    }
    /* The sum is the option max_datagram_size, which must leave room for a certificate. */
    if (node->max_payload_size + ENVELOPE_MAX < CREDENTIALS_DATAGRAM_MIN) {
        return SELKIE_NODE_E_INVALID;
    }
    if (trust_recheck(node, certificate) == CERTIFICATE_REVOKED) {
        return SELKIE_NODE_E_REVOKED;
    }
    return tags_validate_certificate(node, certificate);
}

/* Replaces our credential, if the change is allowed. A credential without authorities turns credentials off. */
static int change_credential(selkie_node *node, const struct credential *credential) {
    const struct certificate certificate = credential_certificate(credential);
    const int error = validate_change(node, &certificate);
    if (error != 0) {
        return error;
    }
    if (credential->authority_count == 0) {
        trust_free(node);
        return 0;
    }
    return trust_set_credential(node, credential);
}

int credentials_set(selkie_node *node, const char *text) {
    struct credential credential = {0};
    uint32_t line;
    const bool is_valid = text == NULL || credential_parse(&credential, text, &line) == NULL;
    const int error = is_valid ? change_credential(node, &credential) : SELKIE_NODE_E_BAD_CREDENTIAL;
    signed_data_set_hooks(node);
    sodium_memzero(&credential, sizeof credential);
    return error;
}

void credentials_review(selkie_node *node) {
    node->needs_review = false;
    data_review_all(node);
    candidate_cache_invalidate(node);
    pairwise_review(node);
    revocations_review(node);
    events_review(node);
    queries_review(node);
    inbox_review(node);
    outbox_review(node);
    kv_review(node);
}

/* ---- Inspection ---- */

static void describe_own(const selkie_node *node, struct selkie_credential_info *info) {
    if (trust_own(node) != NULL) {
        certificate_describe(trust_own(node), info);
    }
    info->is_revoked = trust_is_revoked(node);
    info->trusts_key = trust_accepts_unsigned(node);
    info->trusted_count = node->trust->authority_count;
    for (uint32_t i = 0; i < info->trusted_count; i++) {
        authority_fingerprint(node->trust->authorities[i].id, info->trusted[i]);
    }
}

/* Describes the certificate of the member at this address, or our own credential if the address is NULL or ours.
 * Returns false if this node has no credential, or holds no signed data of that member. */
bool selkie_node_find_credential_(const selkie_node *node, const struct selkie_inet *address,
                                  struct selkie_credential_info *info, size_t struct_size) {
    struct selkie_credential_info described = {0};
    struct signed_data data;
    if (node->trust == NULL) {
        return false;
    }
    if (address == NULL || selkie_inet_same_address(address, node_self(node))) {
        describe_own(node, &described);
    } else if (signed_data_find(node, address, &data)) {
        certificate_describe(&data.certificate, &described);
        described.is_revoked = trust_recheck(node, &data.certificate) == CERTIFICATE_REVOKED;
        described.trusts_key = data.trusts_key;
    } else {
        return false;
    }
    versioned_give(info, struct_size, &described, sizeof described);
    return true;
}

/* Iterates over the revocations of all trusted authorities. The cursor counts those that were already returned. */
bool selkie_node_next_revocation_(const selkie_node *node, struct selkie_cursor *cursor,
                                  struct selkie_revocation *revocation, size_t struct_size) {
    uint32_t index = cursor->next_slot;
    for (uint32_t i = 0; node->trust != NULL && i < node->trust->authority_count; i++) {
        const struct authority *authority = &node->trust->authorities[i];
        if (index < authority->revocations.count) {
            const struct selkie_revocation described =
                authority_describe_revocation(authority, &authority->revocations.items[index]->revocation);
            versioned_give(revocation, struct_size, &described, sizeof described);
            cursor->next_slot++;
            return true;
        }
        index -= authority->revocations.count;
    }
    return false;
}
