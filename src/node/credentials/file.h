/* The text of credentials and revocations: selkie/credential.h has the lines.
 *
 * A credential has a `secret` line, a `certificate` line and `authority` lines. An authority line has the authority's
 * public key and its *gate key*, which hides handshakes from outsiders. Functions that return `const char *` return an
 * error message, or NULL on success. */
#ifndef SELKIE_NODE_CREDENTIALS_FILE_H
#define SELKIE_NODE_CREDENTIALS_FILE_H

#include "node/credentials/certificate.h"
#include "selkie/credential.h"

enum { GATE_KEY_SIZE = 32, EXCHANGE_SECRET_SIZE = 32, SEED_SIZE = 32 };

/* An `authority` line. The gate key hides handshakes from outsiders, and grants nothing. */
struct authority_keys {
    unsigned char key[PUBLIC_KEY_SIZE];
    unsigned char gate_key[GATE_KEY_SIZE];
};

/* A valid credential. It holds secrets: erase it after use. */
struct credential {
    unsigned char signing_secret[SIGNING_SECRET_SIZE];
    unsigned char exchange_secret[EXCHANGE_SECRET_SIZE];
    unsigned char certificate[CERTIFICATE_MAX];
    size_t certificate_size; /* 0: the credential only trusts authorities, and has no secrets */
    struct authority_keys authorities[SELKIE_AUTHORITIES_MAX];
    uint32_t authority_count;
    uint32_t issuer; /* the index of the authority that signed the certificate */
};

/* Parses and validates a credential. Returns NULL, or a static error message. After an error, *line_number is the bad
 * line, or 0 if the error is not in a single line. */
const char *credential_parse(struct credential *credential, const char *text, uint32_t *line_number);

/* Returns the certificate with its authority. It points into the credential. */
struct certificate credential_certificate(const struct credential *credential);

/* The ID of an authority is a hash of its key, and its fingerprint is the ID in hexadecimal. */
uint64_t authority_id(const unsigned char key[PUBLIC_KEY_SIZE]);
void authority_fingerprint(uint64_t id, char text[SELKIE_FINGERPRINT_SIZE]);

/* Sets the name, rights, serial and authority. */
void certificate_describe(const struct certificate *certificate, struct selkie_credential_info *info);

/* A `revocation` line. Its signature is not verified. */
struct revocation_line {
    struct revocation revocation; /* points to `bytes` */
    unsigned char bytes[REVOCATION_MAX];
    unsigned char authority[PUBLIC_KEY_SIZE];
};

enum parse_result { PARSE_READ, PARSE_NOT_VALID, PARSE_END };

/* Reads the next revocation, and advances *text, also past an invalid line. It skips `certificate` lines. */
enum parse_result revocation_parse_next(const char **text, struct revocation_line *read);

/* Writes a `revocation` line with its newline. */
void revocation_format(char *text, size_t size, const struct revocation *revocation,
                       const unsigned char authority[PUBLIC_KEY_SIZE]);

#endif
