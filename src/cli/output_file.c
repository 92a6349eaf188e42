#include "cli/output_file.h"

#include "selkie/file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NEW_MODE 0666 /* before the umask is applied */

static bool set_file_error(const char *path, struct error *error) {
    return error_set(error, "%.200s: %s", path, strerror(errno));
}

bool output_file_check(const char *path, struct error *error) {
    struct stat status;
    bool exists = stat(path, &status) == 0;
    if (exists && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) {
        return access(path, W_OK) == 0 ||
               set_file_error(path, error); /* opening a pipe would block until it has a reader */
    }
    int file = open(path, exists ? O_WRONLY : O_WRONLY | O_CREAT | O_EXCL, NEW_MODE);
    if (file < 0) {
        bool is_dangling_link = !exists && errno == EEXIST;
        return is_dangling_link || set_file_error(path, error);
    }
    close(file);
    if (!exists) {
        unlink(path);
    }
    return true;
}

/* ---- Writing ---- */

bool write_fully(int descriptor, const void *bytes, size_t size) {
    const char *at = bytes;
    while (size > 0) {
        ssize_t written = write(descriptor, at, size);
        if (written < 0 && errno != EINTR) {
            return false;
        }
        at += written > 0 ? written : 0;
        size -= written > 0 ? (size_t)written : 0;
    }
    return true;
}

static bool write_device(const char *path, const void *bytes, size_t size) {
    int file = open(path, O_WRONLY);
    bool good = file >= 0 && write_fully(file, bytes, size);
    int reason = errno;
    bool is_closed = file >= 0 && close(file) == 0;
    if (!good) {
        errno = reason;
    }
    return good && is_closed;
}

/* Replacing a file preserves its mode, so a new file is first created with the user's default mode. */
static bool write_regular(const char *path, const void *bytes, size_t size) {
    struct stat status;
    bool exists = stat(path, &status) == 0;
    int made = exists ? -1 : open(path, O_WRONLY | O_CREAT, NEW_MODE);
    if (made >= 0) {
        close(made);
    }
    int error = selkie_file_replace(path, bytes, size, NULL);
    if (error != 0 && made >= 0) {
        unlink(path);
    }
    errno = -error;
    return error == 0;
}

/* Blocks signals during the write; otherwise a partial file could be left behind. */
static bool write_uninterrupted(const char *path, const void *bytes, size_t size) {
    sigset_t ending, before;
    sigemptyset(&ending);
    sigaddset(&ending, SIGINT);
    sigaddset(&ending, SIGTERM);
    sigaddset(&ending, SIGHUP);
    sigprocmask(SIG_BLOCK, &ending, &before);
    bool good = write_regular(path, bytes, size);
    int reason = errno;
    sigprocmask(SIG_SETMASK, &before, NULL);
    errno = reason;
    return good;
}

bool output_file_write(const char *path, const void *bytes, size_t size, struct error *error) {
    struct stat status;
    bool is_device = stat(path, &status) == 0 && !S_ISREG(status.st_mode);
    bool good = is_device ? write_device(path, bytes, size) : write_uninterrupted(path, bytes, size);
    return good || set_file_error(path, error);
}

void output_file_restrict(int descriptor) {
    struct stat about;
    if (fstat(descriptor, &about) == 0 && S_ISREG(about.st_mode) && about.st_size == 0) {
        (void)fchmod(descriptor, 0600);
    }
}
