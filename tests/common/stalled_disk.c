/* For LD_PRELOAD. While the file $STALLED_PATH.gate exists, writes and syncs of $STALLED_PATH and of its temporary file
 * block, as on a hung disk. A blocked call creates $STALLED_PATH.reached. */
#define _GNU_SOURCE

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_stalled(int file, const char *stalled) {
    char link[PATH_MAX], path[PATH_MAX] = "";
    const size_t length = strlen(stalled);
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    return readlink(link, path, sizeof path - 1) > 0 && strncmp(path, stalled, length) == 0 &&
           (path[length] == '\0' || strcmp(path + length, ".new") == 0 || strcmp(path + length, ".selkie.new") == 0);
}

static void wait_at_gate(int file) {
    const char *stalled = getenv("STALLED_PATH");
    char gate[PATH_MAX], reached[PATH_MAX];
    if (stalled == NULL || !is_stalled(file, stalled)) {
        return;
    }
    snprintf(gate, sizeof gate, "%s.gate", stalled);
    snprintf(reached, sizeof reached, "%s.reached", stalled);
    while (access(gate, F_OK) == 0) {
        (void)mkdir(reached, 0700);
        (void)usleep(20000);
    }
}

ssize_t write(int fd, const void *buf, size_t n) {
    wait_at_gate(fd);
    return syscall(SYS_write, fd, buf, n);
}

int fsync(int fd) {
    wait_at_gate(fd);
    return (int)syscall(SYS_fsync, fd);
}
