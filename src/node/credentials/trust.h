/* Whom this node trusts, and what it may do itself: its credential, its authorities and their revocations.
 *
 *     credential              shared key    the node
 *     none                    any           ignores signatures
 *     authorities alone       any           verifies what is signed, and accepts what is not
 *     with a certificate      yes           also signs, and uses sessions with members that sign
 *     with a certificate      no            accepts only what is signed, and only in sessions
 *
 * Each change is followed by credentials_review (../credentials.h), before anything is delivered to the host. There the
 * modules drop what no longer counts. */
#ifndef SELKIE_NODE_CREDENTIALS_TRUST_H
#define SELKIE_NODE_CREDENTIALS_TRUST_H

#include "node/credentials/file.h"
#include "node/credentials/revocation_set.h"

enum { CREDENTIALS_DATAGRAM_MIN = 800 }; /* for a handshake with the largest certificate */

struct authority {
    uint64_t id;
    const struct authority_keys *keys;
    struct revocation_set revocations;
};

/* The other end of a session: its verified certificate, and the address that it claims to advertise. */
struct certified_peer {
    struct certificate certificate;
    struct selkie_inet address;
    uint64_t compare_after[SELKIE_AUTHORITIES_MAX]; /* when its revocations may be compared again */
    uint64_t digests_after;                         /* when it may be sent the digests of other authorities again */
    uint64_t dispute_after;                         /* when it may be told again that its identity has another name */
    uint64_t answer_after[SELKIE_AUTHORITIES_MAX];  /* when it may be sent our revocations again */
};

enum { VERIFIED_MAX = 128 }; /* a new certificate replaces the one in its slot, which is then verified again */
enum { VERIFIED_HASH_SIZE = 32, MISSING_RIGHT_SIZE = 320 };

struct trust {
    struct credential *credential; /* in locked memory */
    bool is_locked;
    struct certificate own; /* points into the credential. All checks of our own rights and name read this */
    struct authority authorities[SELKIE_AUTHORITIES_MAX];
    uint32_t authority_count;
    uint32_t revision;            /* counts changes of the credential and of the revocations */
    struct verified_certificate { /* a cache of good signatures */
        unsigned char hash[VERIFIED_HASH_SIZE];
        uint64_t authority;
    } verified[VERIFIED_MAX];
};

/* ---- Our own credential ---- */

/* Replaces the credential, and keeps the revocations of authorities that stay. Returns 0 or NO_MEMORY. */
int trust_set_credential(selkie_node *node, const struct credential *credential);

/* Removes the credential. */
void trust_free(selkie_node *node);

/* Returns our certificate, or NULL. */
const struct certificate *trust_own(const selkie_node *node);

/* Returns true unless this node has a certificate and no shared key. */
bool trust_accepts_unsigned(const selkie_node *node);

/* Returns true if our own certificate is revoked. */
bool trust_is_revoked(const selkie_node *node);

/* Signs with our certificate's key. */
void trust_sign(const selkie_node *node, unsigned char signature[SIGNATURE_SIZE], const char *context,
                const void *object, size_t size);

/* Returns true if this node has the right, or no certificate. See rights_allow for the subject. */
bool trust_allows(const selkie_node *node, enum right right, const char *subject);

/* The same for a public call. Returns 0, REVOKED, or NOT_ALLOWED through trust_refuse. */
int trust_require(selkie_node *node, enum right right, const char *subject);

/* Notes the right for selkie_node_missing_right, and returns NOT_ALLOWED. */
int trust_refuse(selkie_node *node, enum right right, const char *subject);

/* ---- The certificates of others ---- */

enum validity { CERTIFICATE_VALID, CERTIFICATE_UNTRUSTED, CERTIFICATE_REVOKED };

/* Verifies the signature of a certificate, sets its authority, and looks for a revocation. */
enum validity trust_verify(selkie_node *node, struct certificate *certificate);

/* The same for a certificate that trust_verify has seen before. It verifies no signature. */
enum validity trust_recheck(const selkie_node *node, const struct certificate *certificate);

/* Returns true if another member's certificate has the right. Otherwise it counts and logs the refusal. */
bool trust_check_right(selkie_node *node, const struct certificate *certificate, enum right right, const char *subject);

/* Returns a text for the log, such as "is revoked". */
const char *validity_text(enum validity validity);

/* ---- Authorities ---- */

/* Returns NULL if the authority is not trusted. The result is valid until the credential changes. */
struct authority *trust_find_authority(const selkie_node *node, uint64_t id);

struct selkie_revocation authority_describe_revocation(const struct authority *authority,
                                                       const struct revocation *revocation);

/* Verifies and adds a revocation. Returns 1 if it is new, 0 if it is not, or BAD_CREDENTIAL, TOO_MANY or NO_MEMORY. */
int trust_add_revocation(selkie_node *node, struct authority *authority, const struct revocation *revocation);

#endif
