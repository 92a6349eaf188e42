#include "node/credentials/trust.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "node/core/state.h"

/* ---- Authorities ---- */

struct authority *trust_find_authority(const selkie_node *node, uint64_t id) {
    for (uint32_t i = 0; node->trust != NULL && i < node->trust->authority_count; i++) {
        if (node->trust->authorities[i].id == id) {
            return &node->trust->authorities[i];
        }
    }
    return NULL;
}

struct selkie_revocation authority_describe_revocation(const struct authority *authority,
                                                       const struct revocation *revocation) {
    struct selkie_revocation described = {.struct_size = sizeof described, .before = revocation->before};
    snprintf(described.name, sizeof described.name, "%s", revocation->name);
    authority_fingerprint(authority->id, described.authority);
    revocation_format(described.line, sizeof described.line, revocation, authority->keys->key);
    return described;
}

/* Verifying a signature is slow, so we first check that we lack the revocation. `needs_review` makes the modules drop
 * everything from the certificates that it revokes. */
int trust_add_revocation(selkie_node *node, struct authority *authority, const struct revocation *revocation) {
    if (!revocation_set_lacks(&authority->revocations, revocation)) {
        return 0;
    }
    if (!revocation_is_signed_by(revocation, authority->keys->key)) {
        return SELKIE_NODE_E_BAD_CREDENTIAL;
    }
    const int error = revocation_set_add(node, &authority->revocations, revocation);
    if (error != 0) {
        return error;
    }
    node->trust->revision++;
    node->needs_review = true;
    return 1;
}

static void free_revocations(selkie_node *node) {
    for (uint32_t i = 0; i < node->trust->authority_count; i++) {
        revocation_set_free(node, &node->trust->authorities[i].revocations);
    }
}

/* Rebuilds the list of authorities from the credential. An authority that stays keeps its revocations, and those of the
 * other authorities are freed. */
static void update_authorities(selkie_node *node) {
    struct trust *trust = node->trust;
    struct authority updated[SELKIE_AUTHORITIES_MAX] = {0};
    for (uint32_t i = 0; i < trust->credential->authority_count; i++) {
        updated[i].keys = &trust->credential->authorities[i];
        updated[i].id = authority_id(updated[i].keys->key);
        struct authority *former = trust_find_authority(node, updated[i].id);
        if (former != NULL) {
            updated[i].revocations = former->revocations;
            former->revocations = (struct revocation_set){0};
        }
    }
    free_revocations(node);
    memcpy(trust->authorities, updated, sizeof updated);
    trust->authority_count = trust->credential->authority_count;
}

/* ---- Our own credential ---- */

/* Allocates an empty trust. The credential has secrets, so its memory is locked against swapping if possible. Returns
 * NULL if there is no memory. */
static struct trust *create_trust(selkie_node *node) {
    struct trust *trust = node_allocate(node, sizeof *trust);
    struct credential *credential = trust != NULL ? sodium_malloc(sizeof *credential) : NULL;
    if (credential == NULL) {
        node_release(node, trust, sizeof *trust);
        return NULL;
    }
    memset(trust, 0, sizeof *trust);
    trust->credential = credential;
    trust->is_locked = sodium_mlock(credential, sizeof *credential) == 0; /* sodium_malloc does not report this */
    return trust;
}

/* `needs_review` makes the modules drop what no longer counts under the new credential. */
int trust_set_credential(selkie_node *node, const struct credential *credential) {
    if (node->trust == NULL) {
        node->trust = create_trust(node);
    }
    struct trust *trust = node->trust;
    if (trust == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    *trust->credential = *credential;
    trust->own = credential_certificate(trust->credential);
    update_authorities(node);
    trust->revision++;
    node->needs_review = true;
    return 0;
}

void trust_free(selkie_node *node) {
    if (node->trust != NULL) {
        free_revocations(node);
        sodium_free(node->trust->credential);
        node_release(node, node->trust, sizeof *node->trust);
        node->trust = NULL;
        node->needs_review = true;
    }
}

const struct certificate *trust_own(const selkie_node *node) {
    return node->trust != NULL && node->trust->own.bytes != NULL ? &node->trust->own : NULL;
}

bool trust_accepts_unsigned(const selkie_node *node) {
    return trust_own(node) == NULL || node->keys.count > 0;
}

bool trust_is_revoked(const selkie_node *node) {
    return trust_own(node) != NULL && trust_recheck(node, trust_own(node)) == CERTIFICATE_REVOKED;
}

void trust_sign(const selkie_node *node, unsigned char signature[SIGNATURE_SIZE], const char *context,
                const void *object, size_t size) {
    SELKIE_ASSERT(trust_own(node) != NULL);
    signature_create(signature, context, object, size, node->trust->credential->signing_secret);
}

/* ---- Rights ---- */

/* Writes the right that a certificate would need for this subject, such as `event:deploy`. Without a subject, or with
 * an empty one, the pattern is `*`. */
static void format_right(char text[MISSING_RIGHT_SIZE], enum right right, const char *subject) {
    const char *name = right_name(right);
    const bool has_pattern = name[strlen(name) - 1] == ':';
    const char *pattern = subject != NULL && subject[0] != '\0' ? subject : "*";
    snprintf(text, MISSING_RIGHT_SIZE, "%s%s", name, has_pattern ? pattern : "");
}

bool trust_allows(const selkie_node *node, enum right right, const char *subject) {
    return trust_own(node) == NULL || rights_allow(trust_own(node)->rights, right, subject);
}

int trust_refuse(selkie_node *node, enum right right, const char *subject) {
    format_right(node->missing_right, right, subject);
    return SELKIE_NODE_E_NOT_ALLOWED;
}

int trust_require(selkie_node *node, enum right right, const char *subject) {
    if (trust_is_revoked(node)) {
        return SELKIE_NODE_E_REVOKED;
    }
    return trust_allows(node, right, subject) ? 0 : trust_refuse(node, right, subject);
}

const char *selkie_node_missing_right(const selkie_node *node) {
    return node->missing_right;
}

/* The subject comes from the other member, so it is logged only if it is clean text. */
bool trust_check_right(selkie_node *node, const struct certificate *certificate, enum right right,
                       const char *subject) {
    char missing[MISSING_RIGHT_SIZE], details[CERTIFIED_NAME_MAX + 32 + MISSING_RIGHT_SIZE];
    if (rights_allow(certificate->rights, right, subject)) {
        return true;
    }
    format_right(missing, right, subject != NULL && utf8_is_text(subject) ? subject : NULL);
    snprintf(details, sizeof details, "%s lacks the right %s", certificate->name, missing);
    problem_report(node, PROBLEM_NOT_ALLOWED, NULL, details);
    return false;
}

/* ---- The certificates of others ---- */

enum validity trust_recheck(const selkie_node *node, const struct certificate *certificate) {
    const struct authority *authority = trust_find_authority(node, certificate->authority);
    if (authority == NULL) {
        return CERTIFICATE_UNTRUSTED;
    }
    const struct held_revocation *held = revocation_set_find(&authority->revocations, certificate->name);
    return held != NULL && certificate->serial < held->revocation.before ? CERTIFICATE_REVOKED : CERTIFICATE_VALID;
}

/* Verifying a signature is slow, so a cache remembers the authority of a good certificate by the certificate's hash.
 * Revocations and the set of authorities can change, so trust_recheck runs in either case. */
enum validity trust_verify(selkie_node *node, struct certificate *certificate) {
    unsigned char hash[VERIFIED_HASH_SIZE];
    if (node->trust == NULL) {
        return CERTIFICATE_UNTRUSTED;
    }
    crypto_generichash(hash, sizeof hash, certificate->bytes, certificate->size, NULL, 0);
    struct verified_certificate *cached = &node->trust->verified[hash[0] % VERIFIED_MAX];
    if (memcmp(cached->hash, hash, sizeof hash) == 0) {
        certificate->authority = cached->authority;
        return trust_recheck(node, certificate);
    }
    for (uint32_t i = 0; i < node->trust->authority_count; i++) {
        const struct authority *authority = &node->trust->authorities[i];
        if (certificate_is_signed_by(certificate, authority->keys->key)) {
            memcpy(cached->hash, hash, sizeof hash);
            cached->authority = certificate->authority = authority->id;
            return trust_recheck(node, certificate);
        }
    }
    return CERTIFICATE_UNTRUSTED;
}

const char *validity_text(enum validity validity) {
    static const char *const texts[] = {[CERTIFICATE_VALID] = "is valid",
                                        [CERTIFICATE_UNTRUSTED] = "is not from a trusted authority",
                                        [CERTIFICATE_REVOKED] = "is revoked"};
    return texts[validity];
}
