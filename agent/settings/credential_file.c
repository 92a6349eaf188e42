#include "agent/settings/credential_file.h"

#include "agent/settings/key_file.h"
#include "agent/settings/reloadable_file.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static bool parse(const char *text, const char *path, struct credential_file *file, struct error *error) {
    if (strlen(text) >= sizeof file->text) {
        return error_set(error, "%s: a credential has at most %zu bytes", path, sizeof file->text - 1);
    }
    const char *message = selkie_credential_read(&file->info, text, NULL);
    if (message != NULL) {
        return file->info.line > 0 ? error_set(error, "%s:%u: %s", path, file->info.line, message)
                                   : error_set(error, "%s: %s", path, message);
    }
    memcpy(file->text, text, strlen(text) + 1);
    return true;
}

bool credential_file_read(const char *path, struct credential_file *file, struct error *error) {
    sodium_memzero(file, sizeof *file);
    if (access(path, F_OK) != 0 && (strpbrk(path, " \t\n") != NULL || key_file_may_be_key(path))) {
        return error_set(error, "%s. A file is expected, not the credential itself", strerror(errno));
    }
    char *text = reloadable_file_read(path, error);
    if (text == NULL) {
        return false;
    }
    const bool good = parse(text, path, file, error);
    sodium_memzero(text, strlen(text));
    free(text);
    return good;
}

bool credential_trusts(const struct selkie_credential_info *info, const char *fingerprint) {
    for (uint32_t i = 0; i < info->trusted_count; i++) {
        if (strcmp(info->trusted[i], fingerprint) == 0) {
            return true;
        }
    }
    return false;
}

uint64_t credential_clock_us(void) {
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return now.tv_sec > 0 ? (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000 : 0;
}
