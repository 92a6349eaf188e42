#include "agent/base/secret_access.h"

#include <stdio.h>
#include <sys/stat.h>

#define PUBLIC_TEXT "all users of this machine can read %s: restrict it with chmod 600"

static bool is_public_file(const struct stat *about) {
    return S_ISREG(about->st_mode) && (about->st_mode & S_IROTH) != 0;
}

static void warn_of_public_file(const struct log *log, const char *name) {
    if (log != NULL) {
        log_write(log, SELKIE_LOG_WARNING, PUBLIC_TEXT, name);
    } else {
        fprintf(stderr, "selkie: warning: " PUBLIC_TEXT "\n", name);
    }
}

bool secret_access_is_public(const char *path) {
    struct stat about;
    return stat(path, &about) == 0 && is_public_file(&about);
}

void secret_access_warn(const struct log *log, const char *path) {
    if (secret_access_is_public(path)) {
        warn_of_public_file(log, path);
    }
}

void secret_access_restrict(int descriptor, const char *name) {
    struct stat about;
    if (fstat(descriptor, &about) != 0 || !S_ISREG(about.st_mode) || (about.st_mode & S_IRWXO) == 0) {
        return;
    }
    (void)fchmod(descriptor, about.st_mode & (S_IRWXU | S_IRWXG)); /* some file systems pretend to succeed */
    if (fstat(descriptor, &about) == 0 && is_public_file(&about)) {
        warn_of_public_file(NULL, name);
    }
}
