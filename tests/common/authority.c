#include "authority.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *text_or_abort(const char *text, const char *error) {
    if (error != NULL) {
        fprintf(stderr, "%s\n", error);
        abort();
    }
    return text;
}

static void derive_bytes(unsigned char bytes[64], unsigned authority, const char *name, uint64_t serial) {
    char text[200];
    snprintf(text, sizeof text, "%u %s %llu", authority, name, (unsigned long long)serial);
    crypto_hash_sha512(bytes, (const unsigned char *)text, strlen(text));
}

const unsigned char *authority_secret(unsigned authority) {
    static unsigned char secret[SELKIE_AUTHORITY_SIZE];
    derive_bytes(secret, authority, "", 0);
    return secret;
}

const char *authority_line(unsigned authority) {
    static char text[SELKIE_CREDENTIAL_SIZE];
    return text_or_abort(text, selkie_authority_public(text, authority_secret(authority)));
}

const char *authority_credential(unsigned authority, const char *name, const char *rights, uint64_t serial) {
    static char text[SELKIE_CREDENTIAL_SIZE];
    unsigned char secret[64];
    derive_bytes(secret, authority, name, serial);
    return text_or_abort(text,
                         selkie_credential_issue(text, authority_secret(authority), name, rights, serial, secret));
}

const char *authority_revocation(unsigned authority, const char *name, uint64_t before) {
    static char text[SELKIE_CREDENTIAL_SIZE];
    return text_or_abort(text, selkie_revocation_issue(text, authority_secret(authority), name, before));
}
