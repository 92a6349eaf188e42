#include "commands/authority/authority.h"

#include "agent/base/secret_access.h"
#include "agent/settings/key_file.h"
#include "cli/memory.h"
#include "cli/output_file.h"
#include "cli/plain_text.h"
#include "cli/text_file.h"
#include "commands/authority/ledger.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#define HEX_DIGITS "0123456789abcdefABCDEF"
#define HEADING                                                                                                        \
    "# The authority of a selkie cluster. Whoever has this file controls the cluster: keep it off the members.\n"

enum { DIGITS = 2 * SELKIE_AUTHORITY_SIZE, KEY_DIGITS = 2 * SELKIE_KEY_SIZE };

/* ---- Paths ---- */

static bool contains_key(const char *text) {
    while (*text != '\0' && strspn(text, HEX_DIGITS) < KEY_DIGITS) {
        text++;
    }
    return *text != '\0';
}

/* The name of a Docker volume looks like a key, too. */
static const char *skip_existing_directory(const char *path) {
    const char *slash = strrchr(path, '/');
    if (slash == NULL) {
        return path;
    }
    char *directory = memory_copy_part(path, (size_t)(slash - path));
    const bool exists = access(directory, F_OK) == 0;
    free(directory);
    return exists ? slash + 1 : path;
}

bool secret_file_check_path(const char *path, struct error *error) {
    if (contains_key(skip_existing_directory(path)) && access(path, F_OK) != 0) {
        return error_set(error, "%s. The path of a file is expected, not its contents", strerror(errno));
    }
    return true;
}

char *secret_file_read(const char *path, struct error *error) {
    return secret_file_check_path(path, error) ? text_file_read(path, error) : NULL;
}

const char *authority_path(const char *given, struct error *error) {
    const char *path = given[0] != '\0' ? given : getenv("SELKIE_AUTHORITY");
    if (path == NULL || path[0] == '\0') {
        error_set(error, "the authority's file is expected: set SELKIE_AUTHORITY, or see `selkie help authority`");
        return NULL;
    }
    return secret_file_check_path(path, error) ? path : NULL;
}

/* ---- Reading ---- */

static bool derive_public_parts(struct authority_file *authority, struct error *error) {
    struct selkie_credential_info info;
    const char *failure = selkie_authority_public(authority->line, authority->secret);
    if (failure != NULL || (failure = selkie_credential_read(&info, authority->line, NULL)) != NULL) {
        return error_set(error, "%s", failure);
    }
    memcpy(authority->fingerprint, info.trusted[0], sizeof authority->fingerprint);
    return true;
}

static bool read_secret(unsigned char *secret, const char *line) {
    if (strncmp(line, AUTHORITY_KEYWORD, strlen(AUTHORITY_KEYWORD)) != 0) {
        return false;
    }
    const char *digits = line + strlen(AUTHORITY_KEYWORD);
    digits += plain_blanks(digits);
    return strlen(digits) == DIGITS &&
           sodium_hex2bin(secret, SELKIE_AUTHORITY_SIZE, digits, DIGITS, NULL, NULL, NULL) == 0;
}

bool authority_parse(struct authority_file *authority, const char *text, struct error *error) {
    struct selkie_credential_info info;
    bool has_secret = false;
    if (selkie_credential_read(&info, text, NULL) == NULL) {
        return error_set(error, "%s: this is a member's credential: the file from `selkie authority new` is expected",
                         authority->path);
    }
    for (unsigned number = 1; *text != '\0'; number++) {
        const size_t length = strcspn(text, "\n");
        char *line = plain_trimmed(text, length);
        const bool is_comment = line[0] == '\0' || line[0] == '#';
        const bool is_secret = !is_comment && !has_secret && read_secret(authority->secret, line);
        free(line);
        if (!is_comment && !is_secret) {
            return error_set(error,
                             "%s:%u: a single line with " AUTHORITY_KEYWORD " and %d hexadecimal digits is expected, "
                             "as `selkie authority new` writes it",
                             authority->path, number, DIGITS);
        }
        has_secret |= is_secret;
        text += length + (text[length] == '\n');
    }
    if (!has_secret) {
        return error_set(error, "%s: the file has no authority: `selkie authority new` creates one", authority->path);
    }
    return derive_public_parts(authority, error);
}

bool authority_open(struct authority_file *authority, const char *given, struct error *error) {
    authority->path = authority_path(given, error);
    char *text = authority->path != NULL ? text_file_read(authority->path, error) : NULL;
    const bool good = text != NULL && authority_parse(authority, text, error);
    free(text);
    if (good) {
        secret_access_warn(NULL, authority->path);
    }
    return good;
}

/* ---- Creating ---- */

/* On macOS, fsync leaves the data in the drive's cache, and libuv does not. */
bool authority_sync(int file) {
    uv_fs_t request;
    const int result = uv_fs_fsync(NULL, &request, file, NULL);
    uv_fs_req_cleanup(&request);
    errno = -result;
    return result == 0;
}

static bool write_secret(int file, const unsigned char *secret) {
    char digits[DIGITS + 1], text[sizeof HEADING + sizeof AUTHORITY_KEYWORD + sizeof digits];
    sodium_bin2hex(digits, sizeof digits, secret, SELKIE_AUTHORITY_SIZE);
    snprintf(text, sizeof text, HEADING AUTHORITY_KEYWORD " %s\n", digits);
    return write_fully(file, text, strlen(text)) && authority_sync(file);
}

bool authority_create(struct authority_file *authority, const char *path, struct error *error) {
    authority->path = path;
    if (uv_random(NULL, NULL, authority->secret, sizeof authority->secret, 0, NULL) != 0) {
        return error_set(error, "cannot get random numbers from the operating system");
    }
    const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file < 0) {
        return error_set(error, "%s: %s", path,
                         errno == EEXIST ? "the file exists, and an authority is never overwritten" : strerror(errno));
    }
    secret_access_restrict(file, path); /* a share may ignore the mode of a new file */
    bool good = write_secret(file, authority->secret) || error_set(error, "%s: %s", path, strerror(errno));
    close(file);
    good = good && derive_public_parts(authority, error) && ledger_create(path, error);
    if (!good) {
        (void)unlink(path);
    }
    return good;
}

/* ---- Names ---- */

/* The library checks a name only when it signs. */
static bool is_certified_name(const char *name) {
    static const unsigned char nobody[SELKIE_AUTHORITY_SIZE];
    char text[SELKIE_CREDENTIAL_SIZE];
    return selkie_revocation_issue(text, nobody, name, 0) == NULL;
}

bool authority_choose_name(char certified[AUTHORITY_NAME_SIZE], const char *name, const char *group,
                           struct error *error) {
    const bool is_group = group[0] != '\0';
    if (is_group == (name[0] != '\0')) {
        return error_set(error, "either NAME or --group GROUP is expected");
    }
    const int length = snprintf(certified, AUTHORITY_NAME_SIZE, "%s%s", is_group ? "*." : "", is_group ? group : name);
    if (length >= AUTHORITY_NAME_SIZE) {
        return error_set(error, "the name is too long: at most %d bytes are expected", AUTHORITY_NAME_SIZE - 1);
    }
    if (is_certified_name(certified)) {
        return true;
    }
    if (is_group) {
        return error_set(error, "--group %s: lower-case letters, digits and hyphens are expected", group);
    }
    const char *dot = strchr(name, '.');
    if (dot != NULL && dot[1] != '\0' && strchr(dot + 1, '.') == NULL) {
        return error_set(error,
                         "\"%s\" has exactly one dot, which marks a member of a group: call a single machine %.*s. "
                         "Use --group only for machines that share one identity",
                         name, (int)(dot - name), name);
    }
    return error_set(error, "\"%s\" is not a lower-case host name, such as db-1 or db-1.example.com", name);
}
