#include "agent/base/disk_check.h"

#include "agent/base/background.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

enum { WAIT_MS = 200 };

static void check_directory(void *context) {
    struct disk_check *check = context;
    struct statvfs disk;
    check->job.is_full = false;
    if (statvfs(check->job.directory, &disk) != 0) {
        return;
    }
    /* Some file systems report no totals. */
    const bool lacks_blocks = disk.f_blocks > 0 && disk.f_bavail == 0;
    const bool lacks_inodes = disk.f_files > 0 && disk.f_favail == 0;
    check->job.is_full = lacks_blocks || lacks_inodes;
}

static void on_checked(void *context) {
    struct disk_check *check = context;
    check->is_running = false;
    check->is_full = check->job.is_full;
    free(check->job.directory);
}

void disk_check_start(struct disk_check *check, uv_loop_t *loop, const char *path) {
    if (check->is_running || path[0] == '\0') {
        return;
    }
    const char *slash = strrchr(path, '/');
    check->job.directory = slash != NULL ? memory_copy_part(path, (size_t)(slash - path) + 1) : memory_copy(".");
    check->is_running = background_try(loop, (struct background_job){check_directory, on_checked, check}) == 0;
    check->started_ms = uv_now(loop);
    if (!check->is_running) {
        free(check->job.directory);
    }
}

bool disk_check_ends_soon(const struct disk_check *check, const uv_loop_t *loop) {
    return check->is_running && uv_now(loop) - check->started_ms < WAIT_MS;
}
