/* Replaces files by renaming a new one. Each step is synced before the next one begins. */
#define _GNU_SOURCE /* for F_OFD_SETLK */

#include "selkie/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"

enum { LINKS_MAX = 40, TEMPORARY_MAX = 8, BUSY_WAIT_MS = 5, BUSY_ATTEMPTS = 1000 };

/* ---- Paths ---- */

/* Writes where a path leads in the end. The file may not exist. */
static int follow_links(const char *path, char target[PATH_MAX]) {
    char link[PATH_MAX];
    size_t length = strlen(path);
    if (length >= PATH_MAX) {
        return -ENAMETOOLONG;
    }
    memcpy(target, path, length + 1);
    for (unsigned i = 0; i < LINKS_MAX; i++) {
        ssize_t size = readlink(target, link, sizeof link - 1);
        if (size < 0) {
            return 0;
        }
        size_t kept = link[0] == '/' ? 0 : file_directory_length(target);
        if (kept + (size_t)size >= PATH_MAX) {
            return -ENAMETOOLONG;
        }
        memcpy(target + kept, link, (size_t)size);
        target[kept + (size_t)size] = '\0';
    }
    return -ELOOP;
}

/* ---- Writing ---- */

static int write_at(int file, size_t offset, const char *bytes, size_t size) {
    return lseek(file, (off_t)offset, SEEK_SET) >= 0 ? file_write_fully(file, bytes, size) : -errno;
}

/* What needs more space goes first. If there is none, the file stays as it was. */
static int overwrite(int file, size_t old_size, const char *bytes, size_t size) {
    size_t kept = old_size < size ? old_size : size;
    int error = write_at(file, kept, bytes + kept, size - kept);
    if (error != 0) {
        (void)!ftruncate(file, (off_t)old_size);
        return error;
    }
    error = write_at(file, 0, bytes, kept);
    if (error == 0 && (ftruncate(file, (off_t)size) != 0 || fsync(file) != 0)) {
        error = -errno;
    }
    return error;
}

static int write_in_place(const char *path, const struct stat *old, const void *bytes, size_t size) {
    int file = open(path, O_WRONLY | O_CLOEXEC);
    if (file < 0) {
        return -errno;
    }
    int error = overwrite(file, (size_t)old->st_size, bytes, size);
    return close(file) == 0 || error != 0 ? error : -errno;
}

/* ---- The temporary file ---- */

struct temporary {
    char path[PATH_MAX];
    int file;
};

/* The names are fixed, so that a file that a killed process left is used again. EAGAIN: other writers use them all. */
static int open_temporary(struct temporary *temporary, const char *target) {
    int error = -EACCES;
    for (unsigned number = 1; number <= TEMPORARY_MAX; number++) {
        char suffix[16] = ".new";
        if (number > 1) {
            snprintf(suffix, sizeof suffix, ".new%u", number);
        }
        if (snprintf(temporary->path, PATH_MAX, "%s%s", target, suffix) >= PATH_MAX) {
            return -ENAMETOOLONG;
        }
        temporary->file = open(temporary->path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
        if (temporary->file >= 0 && file_try_lock(temporary->file, temporary->path)) {
            return 0;
        }
        if (temporary->file >= 0) {
            close(temporary->file);
            error = -EAGAIN;
        } else if (errno != EACCES) {
            return -errno;
        }
    }
    return error;
}

/* `old`: the file that it replaces, or NULL. */
static int fill(int file, const struct stat *old, const void *bytes, size_t size) {
    struct stat made;
    if (fstat(file, &made) != 0 || ftruncate(file, 0) != 0) {
        return -errno;
    }
    if (old != NULL && (made.st_uid != old->st_uid || made.st_gid != old->st_gid) &&
        fchown(file, old->st_uid, old->st_gid) != 0) {
        return -errno;
    }
    if (fchmod(file, old != NULL ? old->st_mode & 0777 : 0600) != 0) {
        return -errno;
    }
    int error = file_write_fully(file, bytes, size);
    return error == 0 && fsync(file) != 0 ? -errno : error;
}

static int replace(const char *target, const struct stat *old, const void *bytes, size_t size) {
    struct temporary temporary;
    int error = open_temporary(&temporary, target);
    for (unsigned i = 0; error == -EAGAIN && i < BUSY_ATTEMPTS; i++) {
        (void)poll(NULL, 0, BUSY_WAIT_MS);
        error = open_temporary(&temporary, target);
    }
    if (error != 0) {
        return error;
    }
    error = fill(temporary.file, old, bytes, size);
    if (error == 0 && rename(temporary.path, target) != 0) {
        error = -errno;
    }
    if (error != 0) {
        (void)unlink(temporary.path);
    }
    close(temporary.file);
    return error;
}

/* The file is mounted by itself, or only the file may be written and not its directory. */
static bool needs_place(int error) {
    return error == -EBUSY || error == -EXDEV || error == -EACCES || error == -EPERM || error == -EROFS;
}

enum hard_links { UPDATE_HARD_LINKS, DETACH_HARD_LINKS };

static int replace_path(const char *path, const void *bytes, size_t size, enum hard_links links, bool *is_in_place) {
    char target[PATH_MAX];
    struct stat old;
    int error = follow_links(path, target);
    if (error != 0) {
        return error;
    }
    bool exists = stat(target, &old) == 0;
    bool has_names = exists && old.st_nlink > 1 && links == UPDATE_HARD_LINKS;
    if (exists && !S_ISREG(old.st_mode)) {
        return S_ISDIR(old.st_mode) ? -EISDIR : -EINVAL;
    }
    error = has_names ? 0 : replace(target, exists ? &old : NULL, bytes, size);
    bool in_place = has_names || (exists && needs_place(error));
    if (in_place) {
        error = write_in_place(target, &old, bytes, size);
    } else if (error == 0) {
        error = file_sync_directory(target);
    }
    if (is_in_place != NULL) {
        *is_in_place = in_place;
    }
    return error;
}

int selkie_file_replace(const char *path, const void *bytes, size_t size, bool *is_in_place) {
    return replace_path(path, bytes, size, UPDATE_HARD_LINKS, is_in_place);
}

int selkie_file_save(const char *path, const void *bytes, size_t size, bool *is_in_place) {
    return replace_path(path, bytes, size, DETACH_HARD_LINKS, is_in_place);
}
