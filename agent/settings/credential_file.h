/* Credential files: see selkie/credential.h. */
#ifndef SELKIE_AGENT_SETTINGS_CREDENTIAL_FILE_H
#define SELKIE_AGENT_SETTINGS_CREDENTIAL_FILE_H

#include "cli/error.h"
#include "selkie/credential.h"

enum { CREDENTIAL_FILE_SIZE = 8192 };

/* All zeros: there is no credential. */
struct credential_file {
    char text[CREDENTIAL_FILE_SIZE]; /* has the secret */
    struct selkie_credential_info info;
};

/* Reads and validates a file. No error contains any of its text, or a `path` that may be the credential itself. */
bool credential_file_read(const char *path, struct credential_file *file, struct error *error);

/* Returns false if the credential is absent, or has only `authority` lines. */
static inline bool credential_has_certificate(const struct selkie_credential_info *info) {
    return info->name[0] != '\0';
}

bool credential_trusts(const struct selkie_credential_info *info, const char *fingerprint);

/* Microseconds since 1970. */
uint64_t credential_clock_us(void);

#endif
