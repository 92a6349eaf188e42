#include "agent/base/disk_check.h"

#include "agent/base/background.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

enum { WAIT_MS = 200 };

/* The result has one byte if the disk is full, and otherwise none. */
static size_t check_directory(const char *directory, void *result) {
    struct statvfs disk;
    if (statvfs(directory, &disk) != 0) {
        return 0;
    }
    /* Some file systems report no totals. */
    const bool lacks_blocks = disk.f_blocks > 0 && disk.f_bavail == 0;
    const bool lacks_inodes = disk.f_files > 0 && disk.f_favail == 0;
    *(char *)result = 1;
    return lacks_blocks || lacks_inodes ? 1 : 0;
}

static void on_checked(void *context, const void *result, size_t size) {
    struct disk_check *check = context;
    (void)result;
    check->is_running = false;
    check->is_full = size > 0;
}

void disk_check_start(struct disk_check *check, uv_loop_t *loop, const char *path) {
    if (check->is_running || path[0] == '\0') {
        return;
    }
    const char *slash = strrchr(path, '/');
    char *directory = slash != NULL ? memory_copy_part(path, (size_t)(slash - path) + 1) : memory_copy(".");
    check->is_running = background_start(loop, check_directory, directory, on_checked, check) == 0;
    check->started_ms = uv_now(loop);
    free(directory);
}

bool disk_check_ends_soon(const struct disk_check *check, const uv_loop_t *loop) {
    return check->is_running && uv_now(loop) - check->started_ms < WAIT_MS;
}
