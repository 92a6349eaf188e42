/* Files. Paths are UTF-8 on Windows. Functions that return int return a libuv error, or else 0. */
#ifndef SELKIE_PLATFORM_FILES_H
#define SELKIE_PLATFORM_FILES_H

#include <stddef.h>

#include "platform/errors.h"
#include "platform/file_info.h"

enum { PLATFORM_PATH_SIZE = 4096 };
enum { MODE_OF_OTHERS = 0007, MODE_OTHERS_READ = 0004 };

enum open_flag {
    OPEN_READ = 1,
    OPEN_WRITE = 2,
    OPEN_APPEND = 4,
    OPEN_CREATE = 8,     /* a new file is private: only its owner can read it */
    OPEN_PUBLIC = 16,    /* a new file gets the usual access rights instead */
    OPEN_EXCLUSIVE = 32, /* it must be new */
    OPEN_NO_LINK = 64,   /* a symbolic link is not followed */
    OPEN_MAY_BLOCK = 128 /* wait for the other end of a FIFO */
};

/* ---- Open files ---- */

/* Returns a descriptor that child processes do not inherit, or a libuv error. */
static inline int file_open(const char *path, unsigned flags);
static inline int file_close(int file);

/* Reads until `size` bytes or the end of the file, and sets *count, also after an error. */
static inline int file_read(int file, void *bytes, size_t size, size_t *count);
static inline int file_write(int file, const void *bytes, size_t size);
static inline int file_seek(int file, uint64_t offset);
static inline int file_truncate(int file, uint64_t size);
static inline int file_sync(int file);
static inline int file_describe(int file, struct file_info *info);

/* Makes the descriptor `to` refer to the file of `from`. */
static inline int file_duplicate(int from, int to);

/* Returns false if another open file has the lock, also in this process. A file system without locks grants them. */
static inline bool file_lock(int file);

/* Closing the file is not enough if a child of fork has a copy of the descriptor. */
static inline void file_unlock(int file);

/* Gives a file the owner of another. Only root succeeds. It does nothing on Windows. */
static inline void file_copy_owner(int file, const struct file_info *other);

/* Gives a file the owner and the access rights of another. */
static inline int file_copy_access(int file, const char *other_path, const struct file_info *other);

static inline int file_make_private(int file);

/* Sets the rights of the owner, the group and the others. It does nothing on Windows. */
static inline int file_set_mode(int file, uint32_t mode);

/* ---- Paths ---- */

static inline int path_describe(const char *path, struct file_info *info);
static inline int path_describe_link(const char *path, struct file_info *info); /* does not follow a symbolic link */

/* Returns the length of the directory in a path, with the last separator. */
static inline size_t path_directory_length(const char *path);

/* Writes where symbolic links lead in the end. The file need not exist. */
static inline int path_follow_links(const char *path, char target[PLATFORM_PATH_SIZE]);

/* Replaces `to` atomically. */
static inline int path_rename(const char *from, const char *to);
static inline int path_link(const char *from, const char *to);
static inline int path_remove(const char *path);

/* Makes the new name of a file survive a power failure. */
static inline int path_sync_directory(const char *path);

#ifdef _WIN32
#include "platform/windows/files.h"
#else
#include "platform/posix/files.h"
#endif

/* Returns true if `path` still names this file: nobody has renamed or removed it. */
static inline bool file_has_path(int file, const char *path) {
    struct file_info opened, named;
    return file_describe(file, &opened) == 0 && path_describe_link(path, &named) == 0 && file_is_same(&opened, &named);
}

/* Returns true if all users can read a regular file. That is not known on Windows. */
static inline bool path_is_public(const char *path) {
    struct file_info info;
    return path_describe(path, &info) == 0 && info.kind == FILE_KIND_REGULAR && (info.mode & MODE_OTHERS_READ) != 0;
}

/* Sets the mode of a file that will get a secret, less the access of others. The owner of the file or its file system
 * may prevent that, so the writer asks path_is_public afterwards. */
static inline void path_exclude_others(const char *path, uint32_t mode) {
    const int file = file_open(path, OPEN_READ | OPEN_NO_LINK);
    if (file >= 0) {
        (void)file_set_mode(file, mode & ~(uint32_t)MODE_OF_OTHERS);
        (void)file_close(file);
    }
}

#endif
