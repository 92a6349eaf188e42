/* What an authority issues. An authority is the seed of its signing key, and its gate key. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "node/credentials/file.h"

#define NO_ENTROPY "the system has no random numbers"
#define BAD_NAME                                                                                                       \
    "name: expected a lower-case host name of up to 64 bytes, or *.GROUP. Names with exactly one dot belong to groups"

_Static_assert(SELKIE_AUTHORITY_SIZE == SEED_SIZE + GATE_KEY_SIZE, "as this file says");

static void append_text(char text[SELKIE_CREDENTIAL_SIZE], const char *more) {
    const size_t length = strlen(text);
    snprintf(text + length, SELKIE_CREDENTIAL_SIZE - length, "%s", more);
}

static void append_hex(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *bytes, size_t size) {
    const size_t length = strlen(text);
    sodium_bin2hex(text + length, SELKIE_CREDENTIAL_SIZE - length, bytes, size);
}

static void derive_public_key(unsigned char key[PUBLIC_KEY_SIZE], const unsigned char *seed) {
    unsigned char secret[SIGNING_SECRET_SIZE];
    crypto_sign_seed_keypair(key, secret, seed);
    sodium_memzero(secret, sizeof secret);
}

/* Signs what the writer has written since `start`, and appends the signature. */
static void put_signature(struct selkie_writer *writer, const unsigned char *start, const char *context,
                          const unsigned char *authority) {
    unsigned char key[PUBLIC_KEY_SIZE], secret[SIGNING_SECRET_SIZE], signature[SIGNATURE_SIZE];
    crypto_sign_seed_keypair(key, secret, authority);
    signature_create(signature, context, start, (size_t)(writer->next - start), secret);
    sodium_memzero(secret, sizeof secret);
    selkie_put(writer, signature, sizeof signature);
}

static void append_authority(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *authority) {
    unsigned char key[PUBLIC_KEY_SIZE];
    derive_public_key(key, authority);
    append_text(text, "authority ");
    append_hex(text, key, sizeof key);
    append_text(text, " ");
    append_hex(text, authority + SEED_SIZE, GATE_KEY_SIZE);
    append_text(text, "\n");
}

/* Signs the binary form of a certificate, and appends the line `certificate NAME SERIAL RIGHTS HEX`. HEX is the two
 * public keys and the signature. */
static void append_certificate(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *authority,
                               const struct certificate *fields) {
    unsigned char bytes[CERTIFICATE_MAX];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    certificate_put_fields(&writer, fields);
    put_signature(&writer, bytes, CONTEXT_CERTIFICATE, authority);
    const size_t length = strlen(text);
    snprintf(text + length, SELKIE_CREDENTIAL_SIZE - length, "certificate %s %" PRIu64 " %s ", fields->name,
             fields->serial, fields->rights);
    append_hex(text, fields->signing_key, PUBLIC_KEY_SIZE);
    append_hex(text, fields->exchange_key, PUBLIC_KEY_SIZE);
    append_hex(text, writer.next - SIGNATURE_SIZE, SIGNATURE_SIZE);
    append_text(text, "\n");
}

const char *selkie_authority_public(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *authority) {
    text[0] = '\0';
    if (sodium_init() < 0) {
        return NO_ENTROPY;
    }
    append_authority(text, authority);
    return NULL;
}

/* Writes a credential: its secret, its certificate, and the line of the authority that signs it. `secret` is the seed
 * of the member's signing key, followed by its X25519 secret. Returns NULL, or an error message. */
const char *selkie_credential_issue(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *authority, const char *name,
                                    const char *rights, uint64_t serial, const unsigned char *secret) {
    unsigned char signing_key[PUBLIC_KEY_SIZE], exchange_key[PUBLIC_KEY_SIZE];
    char errmsg[SELKIE_ERRMSG_SIZE];
    text[0] = '\0';
    if (sodium_init() < 0) {
        return NO_ENTROPY;
    }
    if (!certified_name_is_valid(name)) {
        return BAD_NAME;
    }
    if (selkie_rights_validate(rights, errmsg) != NULL) {
        return "rights: they are not valid, and selkie_rights_validate tells why";
    }
    derive_public_key(signing_key, secret);
    crypto_scalarmult_base(exchange_key, secret + SEED_SIZE);
    const struct certificate fields = {
        .serial = serial, .signing_key = signing_key, .exchange_key = exchange_key, .name = name, .rights = rights};
    append_text(text, "secret ");
    append_hex(text, secret, SEED_SIZE + EXCHANGE_SECRET_SIZE);
    append_text(text, "\n");
    append_certificate(text, authority, &fields);
    append_authority(text, authority);
    return NULL;
}

/* Writes a signed `revocation` line, which revokes the certificates of this name whose serial is below `before`.
 * Returns NULL, or an error message. */
const char *selkie_revocation_issue(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *authority, const char *name,
                                    uint64_t before) {
    unsigned char bytes[REVOCATION_MAX], key[PUBLIC_KEY_SIZE];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    text[0] = '\0';
    if (sodium_init() < 0) {
        return NO_ENTROPY;
    }
    if (!certified_name_is_valid(name)) {
        return BAD_NAME;
    }
    revocation_put_fields(&writer, name, before);
    put_signature(&writer, bytes, CONTEXT_REVOCATION, authority);
    derive_public_key(key, authority);
    const struct revocation revocation = {bytes, sizeof bytes - writer.left, before, name};
    revocation_format(text, SELKIE_CREDENTIAL_SIZE, &revocation, key);
    return NULL;
}
