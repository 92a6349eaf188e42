#include "agent/snapshot_lock.h"

#include "agent/base/path.h"
#include "selkie/schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* An agent locks both bytes, and unlocks the second when it begins to leave. The locks of F_SETLK belong to the
 * process, so a child that outlives a killed agent does not keep them. */
enum { OWNER_BYTE, RUNNING_BYTE, BYTE_COUNT };

enum {
    POLL_MS = 20,
    RUNNING_WAIT_MS = 2000, /* the other agent may have a signal that it has not handled yet */
    LEAVING_WAIT_MS = 60000
};

static struct flock describe_range(short type, off_t start, off_t length) {
    return (struct flock){.l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = length};
}

/* Otherwise a single run as root would keep the service's user from locking. Modifies `path`. */
static void give_to_directory_owner(int file, char *path) {
    struct stat directory;
    if (stat(dirname(path), &directory) == 0) {
        (void)!fchown(file, directory.st_uid, directory.st_gid);
    }
}

static int open_lock_file(const char *snapshot) {
    const int flags = O_WRONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW;
    struct stat about;
    if (stat(snapshot, &about) == 0 ? !S_ISREG(about.st_mode) : errno != ENOENT) { /* the start refuses it */
        return -1;
    }
    char *target = path_resolve(snapshot), *path = path_with_suffix(target, SNAPSHOT_LOCK_SUFFIX);
    int file = open(path, flags | O_CREAT | O_EXCL, 0600);
    if (file >= 0) {
        give_to_directory_owner(file, path);
    } else {
        file = open(path, flags);
    }
    free(path);
    free(target);
    return file;
}

/* Some file systems have no locks, which counts as success. */
static bool try_lock(int file) {
    struct flock range = describe_range(F_WRLCK, OWNER_BYTE, BYTE_COUNT);
    return fcntl(file, F_SETLK, &range) == 0 || (errno != EACCES && errno != EAGAIN);
}

static bool is_holder_leaving(int file) {
    struct flock range = describe_range(F_WRLCK, RUNNING_BYTE, 1);
    return fcntl(file, F_GETLK, &range) == 0 && range.l_type == F_UNLCK;
}

static bool wait_for_lock(int file) {
    const uint64_t start_us = selkie_clock_us();
    while (!try_lock(file)) {
        const uint64_t limit_ms = is_holder_leaving(file) ? LEAVING_WAIT_MS : RUNNING_WAIT_MS;
        if (selkie_clock_us() - start_us >= SELKIE_MS(limit_ms)) {
            return false;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    return true;
}

bool snapshot_lock_take(struct snapshot_lock *lock, const char *snapshot, const struct log *log) {
    const int file = open_lock_file(snapshot);
    if (file < 0) {
        return true;
    }
    if (!try_lock(file)) {
        log_write(log, SELKIE_LOG_INFO, "waiting for another agent to release the snapshot %s", snapshot);
    }
    if (!wait_for_lock(file)) {
        close(file);
        return false;
    }
    *lock = (struct snapshot_lock){.is_held = true, .file = file};
    return true;
}

void snapshot_lock_mark_leaving(const struct snapshot_lock *lock) {
    struct flock range = describe_range(F_UNLCK, RUNNING_BYTE, 1);
    if (lock->is_held) {
        (void)fcntl(lock->file, F_SETLK, &range);
    }
}
