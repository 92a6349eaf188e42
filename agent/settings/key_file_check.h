/* Finds out whether the key file still has the running keys, which the agent needs after a restart. A disk can hang, so
 * a thread reads the file. */
#ifndef SELKIE_AGENT_SETTINGS_KEY_FILE_CHECK_H
#define SELKIE_AGENT_SETTINGS_KEY_FILE_CHECK_H

#include "agent/settings/key_file.h"

#include <uv.h>

/* Start with all fields zero. It must outlive the loop. */
struct key_file_check {
    bool is_running;
    bool differs;        /* the result of the latest check that has ended */
    uint64_t started_ms; /* in loop time */
    /* `selkie keys` changes the file before the running keys, so a check that starts earlier proves nothing. */
    uint64_t changing_until_ms;
    const struct cluster_keys *running_keys;
    struct {
        char *path;
        bool is_read;
        struct cluster_keys keys; /* none, if the file is invalid */
    } job;                        /* belongs to the thread while the check is running */
};

/* Has no effect while a check is running. A file that is missing or unreadable does not differ, because some sites
 * provide the key only for the start. Neither does a pipe, which is not opened. */
void key_file_check_start(struct key_file_check *check, uv_loop_t *loop, const char *path,
                          const struct cluster_keys *running_keys);

/* Returns true if the result is worth a short wait. */
bool key_file_check_ends_soon(const struct key_file_check *check, const uv_loop_t *loop);

#endif
