#include "agent/own_files.h"

#include "agent/base/path.h"
#include "agent/registry/file.h"
#include "agent/snapshot_lock.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- Comparing paths ---- */

static bool is_same_file(const char *first, const char *second) {
    struct stat a, b;
    if (first[0] == '\0' || second[0] == '\0') {
        return false;
    }
    if (stat(first, &a) == 0 && stat(second, &b) == 0) {
        return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
    }
    char *first_target = path_resolve(first), *second_target = path_resolve(second);
    const bool is_same = strcmp(first_target, second_target) == 0;
    free(first_target);
    free(second_target);
    return is_same;
}

static bool is_file_with_suffix(const char *path, const char *base, const char *suffix) {
    char *other = path_with_suffix(base, suffix);
    const bool is_same = is_same_file(path, other);
    free(other);
    return is_same;
}

/* The snapshot and the store each have a lock and a temporary file, next to the target of any symbolic link. */
static bool is_used_for(const char *path, const char *file) {
    if (file[0] == '\0') {
        return false;
    }
    char *target = path_resolve(file);
    const bool is_used = is_same_file(path, target) || is_file_with_suffix(path, target, SNAPSHOT_LOCK_SUFFIX) ||
                         is_file_with_suffix(path, target, ".new");
    free(target);
    return is_used;
}

static bool is_used_for_snapshot(const char *path, const char *snapshot) {
    return is_used_for(path, snapshot) || is_file_with_suffix(path, snapshot, REGISTRY_FILE_SUFFIX);
}

const char *own_files_snapshot_conflict(const struct agent_options *options) {
    if (options->snapshot[0] == '\0') {
        return NULL;
    }
    if (is_used_for_snapshot(options->kv.file, options->snapshot) || is_used_for(options->snapshot, options->kv.file)) {
        return "--kv-file needs the same file as the snapshot or the registrations";
    }
    if (is_used_for_snapshot(options->socket, options->snapshot)) {
        return "--socket needs the same file as the snapshot or the registrations";
    }
    return NULL;
}

/* ---- What stops a start ---- */

static bool check_socket(const char *path, struct error *error) {
    struct stat about;
    if (lstat(path, &about) != 0) {
        return errno != ENOTDIR || error_set(error, "--socket %s: %s", path, strerror(errno));
    }
    return (stat(path, &about) == 0 && S_ISSOCK(about.st_mode)) ||
           error_set(error, "--socket %s: there is a file that is not a socket: choose another path", path);
}

/* systemd may create the directory of the path just before the start, but not that of a link's target. */
static bool check_kv_link(const char *path, struct error *error) {
    struct stat about;
    if (lstat(path, &about) != 0 || !S_ISLNK(about.st_mode)) {
        return true;
    }
    char *target = path_resolve(path);
    const char *directory = dirname(target);
    const bool good = access(directory, F_OK) == 0 || errno != ENOENT ||
                      error_set(error, "--kv-file %s: it is a link into the missing directory %s", path, directory);
    free(target);
    return good;
}

bool own_files_check(const struct agent_options *options, struct error *error) {
    const char *kv_file = options->kv.file;
    if (is_same_file(kv_file, options->snapshot)) {
        return error_set(error, "--kv-file %s is also the snapshot: the store needs a file of its own", kv_file);
    }
    if (is_same_file(kv_file, options->socket)) {
        return error_set(error, "--kv-file %s is also the socket: the store needs a file of its own", kv_file);
    }
    return check_kv_link(kv_file, error) && check_socket(options->socket, error);
}
