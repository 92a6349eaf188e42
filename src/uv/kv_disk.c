#define _GNU_SOURCE /* for F_OFD_SETLK and realpath */

#include "uv/kv_disk.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

#include "base/files.h"
#include "selkie/file.h"

enum {
    PRIVATE_MODE = 0600,                              /* values may be secrets */
    OPEN_FLAGS = O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW, /* do not block on a FIFO */
    SUFFIX_SIZE = 32,
    CHANGED_BY_ANOTHER = -ESTALE,
    LOCKED_BY_ANOTHER = -EDEADLK
};

/* kv_disk_open has checked that the suffix fits. */
static const char *path_with(const struct kv_disk *disk, const char *suffix, char path[KV_PATH_SIZE]) {
    snprintf(path, KV_PATH_SIZE, "%s%s", disk->path, suffix);
    return path;
}

/* Otherwise a single run as root would lock the service's user out. Only root succeeds. */
static void copy_owner(const struct kv_disk *disk, int file) {
    (void)!fchown(file, disk->current.st_uid, disk->current.st_gid);
}

/* ---- Opening ---- */

static int find_or_create(struct kv_disk *disk, const char *path) {
    if (stat(path, &disk->current) != 0) {
        int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NONBLOCK, PRIVATE_MODE);
        if (file < 0 || close(file) != 0 || stat(path, &disk->current) != 0) {
            return -errno;
        }
    }
    if (!S_ISREG(disk->current.st_mode)) {
        return S_ISDIR(disk->current.st_mode) ? UV_EISDIR : UV_EINVAL;
    }
    disk->path = realpath(path, NULL); /* the program may change its directory later */
    if (disk->path == NULL) {
        return -errno;
    }
    return strlen(disk->path) + SUFFIX_SIZE <= KV_PATH_SIZE ? 0 : UV_ENAMETOOLONG;
}

/* The caller closes *lock unless it is negative, also after an error. */
static int take_lock(const struct kv_disk *disk, int *lock) {
    char path[KV_PATH_SIZE];
    *lock = open(path_with(disk, ".lock", path), O_WRONLY | O_CREAT | O_EXCL | OPEN_FLAGS, PRIVATE_MODE);
    if (*lock >= 0) {
        copy_owner(disk, *lock);
    } else if (errno == EEXIST) {
        *lock = open(path, O_WRONLY | OPEN_FLAGS);
    }
    if (*lock < 0) {
        return -errno;
    }
    return file_try_lock(*lock, path) ? 0 : UV_EBUSY;
}

int kv_disk_open(struct kv_disk *disk, const char *path) {
    *disk = (struct kv_disk){.lock = -1};
    int error = find_or_create(disk, path);
    if (error == 0) {
        error = take_lock(disk, &disk->lock);
    }
    if (error != 0) {
        kv_disk_close(disk);
    }
    return error;
}

/* The lock file stays, so that the next start needs no space on the disk. */
void kv_disk_close(struct kv_disk *disk) {
    if (disk->path != NULL && disk->lock >= 0) {
        close(disk->lock);
    }
    free(disk->path);
    disk->path = NULL;
}

void kv_disk_remove_lock(const struct kv_disk *disk) {
    char path[KV_PATH_SIZE];
    struct stat lock;
    if (fstat(disk->lock, &lock) == 0 && lock.st_size == 0) { /* otherwise it is another program's */
        (void)unlink(path_with(disk, ".lock", path));
    }
}

int kv_disk_restrict(const struct kv_disk *disk) {
    return (disk->current.st_mode & 0777) == PRIVATE_MODE || chmod(disk->path, PRIVATE_MODE) == 0 ? 0 : -errno;
}

void kv_disk_copy_path(const struct kv_disk *disk, const char *suffix, unsigned number, char path[KV_PATH_SIZE]) {
    const bool ends_with_digit = isdigit((unsigned char)suffix[strlen(suffix) - 1]) != 0;
    if (number == 1) {
        path_with(disk, suffix, path);
    } else {
        snprintf(path, KV_PATH_SIZE, "%s%s%s%u", disk->path, suffix, ends_with_digit ? "-" : "", number);
    }
}

static int link_or_copy(const struct kv_disk *disk, const struct file_content *content, const char *copy) {
    if (link(disk->path, copy) != 0) {
        return selkie_file_replace(copy, content->bytes, content->size, NULL);
    }
    return 0;
}

/* A hard link needs no space, and leaves the file in place until the first rewrite has replaced it. */
int kv_disk_keep_copy(const struct kv_disk *disk, const struct file_content *content, const char *suffix,
                      char copy[KV_PATH_SIZE]) {
    for (unsigned number = 1; number <= KV_COPIES_MAX; number++) {
        struct stat earlier;
        kv_disk_copy_path(disk, suffix, number, copy);
        if (lstat(copy, &earlier) != 0) {
            return link_or_copy(disk, content, copy);
        }
        if (file_is_same(&earlier, &disk->current)) {
            return 0; /* from a run that ended before its first rewrite */
        }
    }
    return UV_EEXIST;
}

/* ---- Writing ----
 *
 * Each write opens its file by name. Bytes for a file that was deleted or replaced would otherwise count as stored. */

/* Closes the file, and describes it in *after. */
static int write_and_close(int file, const struct selkie_kv_write *write, struct stat *after) {
    int error = file_write_fully(file, write->bytes, write->size);
    if (error == 0 && ((write->must_sync && fsync(file) != 0) || fstat(file, after) != 0)) {
        error = -errno;
    }
    return close(file) == 0 || error != 0 ? error : -errno;
}

static int append_to_file(struct kv_disk *disk, const struct selkie_kv_write *write) {
    struct stat found;
    int file = open(disk->path, O_WRONLY | O_APPEND | OPEN_FLAGS);
    if (file < 0) {
        return errno == ENOENT ? CHANGED_BY_ANOTHER : -errno;
    }
    if (fstat(file, &found) != 0 || !file_is_same(&found, &disk->current) || found.st_size != disk->current.st_size) {
        close(file);
        return CHANGED_BY_ANOTHER;
    }
    return write_and_close(file, write, &disk->current);
}

/* A lock file that was removed, say with its directory, excludes nobody. The descriptor keeps its number, because
 * another thread reads it when the program forks. */
static int renew_lock(const struct kv_disk *disk) {
    char path[KV_PATH_SIZE];
    struct stat held, named;
    if (fstat(disk->lock, &held) == 0 && lstat(path_with(disk, ".lock", path), &named) == 0 &&
        file_is_same(&held, &named)) {
        return 0;
    }
    int lock;
    int error = take_lock(disk, &lock);
    if (error == 0 && (dup2(lock, disk->lock) < 0 || fcntl(disk->lock, F_SETFD, FD_CLOEXEC) != 0)) {
        error = -errno;
    }
    if (lock >= 0) {
        close(lock);
    }
    return error == UV_EBUSY ? LOCKED_BY_ANOTHER : error;
}

static int open_rewrite(const struct kv_disk *disk, const char *temporary, bool is_first) {
    if (!is_first) {
        return open(temporary, O_WRONLY | O_APPEND | OPEN_FLAGS);
    }
    (void)unlink(temporary); /* a file from an earlier run may have another mode, or other readers */
    int file = open(temporary, O_WRONLY | O_CREAT | O_EXCL | OPEN_FLAGS, PRIVATE_MODE);
    if (file >= 0) {
        copy_owner(disk, file);
        (void)fchmod(file, PRIVATE_MODE); /* whatever the umask is */
    }
    return file;
}

static int continue_rewrite(struct kv_disk *disk, const struct selkie_kv_write *write) {
    char temporary[KV_PATH_SIZE];
    struct stat written;
    int file = open_rewrite(disk, path_with(disk, ".new", temporary), write->is_first);
    int error = file >= 0 ? write_and_close(file, write, &written) : -errno;
    if (error == 0 && write->is_last && rename(temporary, disk->path) != 0) {
        error = -errno;
    }
    if (error != 0) {
        (void)unlink(temporary); /* it may be what fills the disk */
    } else if (write->is_last) {
        disk->current = written;
        error = file_sync_directory(disk->path);
    }
    return error;
}

int kv_disk_write(struct kv_disk *disk, const struct selkie_kv_write *write) {
    if (!write->is_rewrite) {
        return append_to_file(disk, write);
    }
    const int error = renew_lock(disk);
    return error != 0 ? error : continue_rewrite(disk, write);
}

const char *kv_disk_strerror(int error) {
    switch (error) {
    case CHANGED_BY_ANOTHER:
        return "another program has changed or removed it";
    case LOCKED_BY_ANOTHER:
        return "another member is using it: give each member its own file";
    case UV_EBUSY:
        return "it cannot be replaced: mount its directory instead of the file";
    case -EDQUOT: /* libuv has no text for it */
        return "disk quota exceeded";
    default:
        return uv_strerror(error);
    }
}
