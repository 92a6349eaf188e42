/* The two objects that an authority signs: certificates and revocations. trust.h decides whether they count.
 *
 *     certificate: version 1, serial 8, signing key 32, X25519 key 32, name, 0, rights, 0, signature 64
 *     revocation:  before 8, name, 0, signature 64
 *
 * The numbers are sizes in bytes. A revocation revokes the certificates of its name whose serial is below `before`. */
#ifndef SELKIE_NODE_CREDENTIALS_CERTIFICATE_H
#define SELKIE_NODE_CREDENTIALS_CERTIFICATE_H

#include "node/credentials/rights.h"
#include "node/credentials/signature.h"
#include "selkie/bytes.h"

enum {
    CERTIFICATE_VERSION = 1,
    CERTIFIED_NAME_MAX = 64,
    CERTIFICATE_MAX = 1 + 8 + 2 * PUBLIC_KEY_SIZE + CERTIFIED_NAME_MAX + 1 + RIGHTS_MAX + 1 + SIGNATURE_SIZE,
    REVOCATION_MAX = 8 + CERTIFIED_NAME_MAX + 1 + SIGNATURE_SIZE
};

/* It points into the bytes that it was read from. */
struct certificate {
    const unsigned char *bytes; /* NULL: there is no certificate */
    size_t size;
    uint64_t serial;
    const unsigned char *signing_key, *exchange_key;
    const char *name, *rights;
    uint64_t authority; /* the ID of its issuer, which trust_verify sets */
};

struct revocation {
    const unsigned char *bytes;
    size_t size;
    uint64_t before;
    const char *name;
};

/* These parse one object, and advance the reader. They do not verify the signature. */
bool certificate_read(struct selkie_reader *reader, struct certificate *certificate);
bool revocation_read(struct selkie_reader *reader, struct revocation *revocation);

/* Copies a certificate to `bytes`, and returns one that points there. */
struct certificate certificate_copy(const struct certificate *certificate, unsigned char *bytes);

bool certificate_is_signed_by(const struct certificate *certificate, const unsigned char key[PUBLIC_KEY_SIZE]);
bool revocation_is_signed_by(const struct revocation *revocation, const unsigned char key[PUBLIC_KEY_SIZE]);

/* These write all fields but the signature. */
void certificate_put_fields(struct selkie_writer *writer, const struct certificate *certificate);
void revocation_put_fields(struct selkie_writer *writer, const char *name, uint64_t before);

/* Returns true for `*.GROUP`, and for a lower-case host name that does not have exactly one dot. */
bool certified_name_is_valid(const char *name);

/* Returns true if a member with this certified name may be called `member`. No member is covered by two names. */
bool certified_name_covers(const char *name, const char *member);

#endif
