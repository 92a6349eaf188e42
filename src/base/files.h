/* The steps that writing a file safely takes on POSIX. Like versioned.h it has no object file, because several libraries
 * use it. Define _GNU_SOURCE before any #include, for F_OFD_SETLK. Errors are negative values of errno. */
#ifndef SELKIE_BASE_FILES_H
#define SELKIE_BASE_FILES_H

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* The length of the directory in a path, with the slash. */
static inline size_t file_directory_length(const char *path) {
    const char *slash = strrchr(path, '/');
    return slash != NULL ? (size_t)(slash + 1 - path) : 0;
}

/* So that the new name of a file survives a power failure. The path must be shorter than PATH_MAX. */
static inline int file_sync_directory(const char *path) {
    char directory[PATH_MAX];
    size_t length = file_directory_length(path);
    memcpy(directory, length > 0 ? path : ".", length > 0 ? length : 1);
    directory[length > 0 ? length : 1] = '\0';
    int file = open(directory, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return errno == EACCES ? 0 : -errno; /* a directory need not be readable */
    }
    int error = fsync(file) == 0 || errno == EINVAL ? 0 : -errno; /* some file systems cannot sync directories */
    close(file);
    return error;
}

static inline int file_write_fully(int file, const char *bytes, size_t size) {
    while (size > 0) {
        ssize_t count = write(file, bytes, size);
        if (count < 0 && errno != EINTR) {
            return -errno;
        }
        bytes += count > 0 ? count : 0;
        size -= count > 0 ? (size_t)count : 0;
    }
    return 0;
}

static inline bool file_is_same(const struct stat *a, const struct stat *b) {
    return a->st_ino == b->st_ino && a->st_dev == b->st_dev;
}

/* Locks a file that was opened as `path`. Returns false if another writer holds the lock, or has renamed or removed the
 * file since. The lock belongs to the open file, because the locks of F_SETLK belong to the process and so do not exclude
 * its threads. It still conflicts with F_SETLK, which version 0.2 uses. */
static inline bool file_try_lock(int file, const char *path) {
    struct stat opened, named;
#ifdef F_OFD_SETLK
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int result = fcntl(file, F_OFD_SETLK, &lock);
#else
    int result = flock(file, LOCK_EX | LOCK_NB);
#endif
    bool is_locked = result == 0 || (errno != EACCES && errno != EAGAIN); /* some file systems have no locks */
    return is_locked && fstat(file, &opened) == 0 && lstat(path, &named) == 0 && file_is_same(&opened, &named);
}

#endif
