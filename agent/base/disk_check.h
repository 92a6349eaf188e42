/* Finds out whether the disk of a file is full, before a write fails. A disk can hang, so a thread asks. */
#ifndef SELKIE_AGENT_BASE_DISK_CHECK_H
#define SELKIE_AGENT_BASE_DISK_CHECK_H

#include <stdbool.h>
#include <uv.h>

/* Start with all fields zero. It must outlive the loop. */
struct disk_check {
    bool is_running;
    bool is_full;        /* the result of the latest check that has ended */
    uint64_t started_ms; /* in loop time */
    struct {
        char *directory;
        bool is_full;
    } job; /* belongs to the thread while the check is running */
};

/* Has no effect while a check is running, or if the path is "". The file need not exist. */
void disk_check_start(struct disk_check *check, uv_loop_t *loop, const char *path);

/* Returns true if the result is worth a short wait. */
bool disk_check_ends_soon(const struct disk_check *check, const uv_loop_t *loop);

#endif
