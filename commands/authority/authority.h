/* The file of an authority, from `selkie authority new`. Besides comments it has one line:
 *
 *     authority-secret 128_HEXADECIMAL_DIGITS
 *
 * Only commands read it, and they exit at once, so they do not wipe their memory. */
#ifndef SELKIE_COMMANDS_AUTHORITY_AUTHORITY_H
#define SELKIE_COMMANDS_AUTHORITY_AUTHORITY_H

#include "cli/error.h"
#include "selkie/credential.h"

#define AUTHORITY_KEYWORD "authority-secret"

enum { AUTHORITY_PATH_SIZE = 1024, AUTHORITY_NAME_SIZE = 65 /* of a certified name */ };

struct authority_file {
    const char *path;
    unsigned char secret[SELKIE_AUTHORITY_SIZE];
    char line[SELKIE_CREDENTIAL_SIZE]; /* the `authority` line of its credentials */
    char fingerprint[SELKIE_FINGERPRINT_SIZE];
};

/* Returns `given`, or SELKIE_AUTHORITY if `given` is empty. NULL after an error. */
const char *authority_path(const char *given, struct error *error);

/* Creates the file and its ledger, and syncs them. Never overwrites either. */
bool authority_create(struct authority_file *authority, const char *path, struct error *error);

/* Flushes a file or a directory to the disk. On failure, returns false and sets errno. */
bool authority_sync(int file);

/* `given` is as for authority_path. */
bool authority_open(struct authority_file *authority, const char *given, struct error *error);

/* Parses the text of the file that authority->path names. */
bool authority_parse(struct authority_file *authority, const char *text, struct error *error);

/* Makes a certified name from a command's NAME or its --group, of which one must be empty. */
bool authority_choose_name(char certified[AUTHORITY_NAME_SIZE], const char *name, const char *group,
                           struct error *error);

/* Refuses a secret that was given instead of a path, before an error message can repeat it. */
bool secret_file_check_path(const char *path, struct error *error);

/* Like text_file_read, with that check. */
char *secret_file_read(const char *path, struct error *error);

#endif
