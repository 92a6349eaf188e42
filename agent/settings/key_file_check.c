#include "agent/settings/key_file_check.h"

#include "agent/base/background.h"
#include "cli/memory.h"
#include "selkie/key_file.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { WAIT_MS = 200, TEXT_MAX = 16384 /* as in the libraries */ };

/* Returns the size of the whole file, or -1. text_file_read allocates from the reserve, which belongs to the loop. */
static ssize_t read_regular_file(const char *path, char text[TEXT_MAX]) {
    struct stat about;
    if (strcmp(path, "-") == 0 || stat(path, &about) != 0 || !S_ISREG(about.st_mode)) {
        return -1;
    }
    const int file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (file < 0) {
        return -1;
    }
    const ssize_t size = read(file, text, TEXT_MAX);
    (void)close(file);
    return size == about.st_size ? size : -1;
}

static void read_keys(void *context) {
    struct key_file_check *check = context;
    char text[TEXT_MAX];
    struct selkie_keys found;
    const ssize_t size = read_regular_file(check->job.path, text);
    check->job.is_read = size >= 0;
    if (check->job.is_read && selkie_keys_read(&found, text, (size_t)size) == 0) {
        memcpy(check->job.keys.bytes, found.bytes, sizeof found.bytes);
        check->job.keys.count = found.count;
    }
    sodium_memzero(text, sizeof text);
    sodium_memzero(&found, sizeof found);
}

/* Only the first key has a role of its own, so the order of the others does not matter. */
static bool are_equivalent(const struct cluster_keys *a, const struct cluster_keys *b) {
    return a->count == b->count && cluster_keys_count_shared(a, b) == a->count &&
           sodium_memcmp(a->bytes, b->bytes, SELKIE_KEY_SIZE) == 0;
}

static void on_read(void *context) {
    struct key_file_check *check = context;
    check->is_running = false;
    const bool is_valid = check->job.is_read && check->started_ms >= check->changing_until_ms;
    check->differs = is_valid && !are_equivalent(&check->job.keys, check->running_keys);
    sodium_memzero(&check->job.keys, sizeof check->job.keys);
    free(check->job.path);
}

void key_file_check_start(struct key_file_check *check, uv_loop_t *loop, const char *path,
                          const struct cluster_keys *running_keys) {
    if (check->is_running) {
        return;
    }
    if (running_keys->count == 0) {
        check->differs = false;
        return;
    }
    check->running_keys = running_keys;
    check->job.path = memory_copy(path);
    check->is_running = background_try(loop, (struct background_job){read_keys, on_read, check}) == 0;
    check->started_ms = uv_now(loop);
    if (!check->is_running) {
        free(check->job.path);
    }
}

bool key_file_check_ends_soon(const struct key_file_check *check, const uv_loop_t *loop) {
    return check->is_running && uv_now(loop) - check->started_ms < WAIT_MS;
}
