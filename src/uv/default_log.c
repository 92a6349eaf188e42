/* Standard error belongs to the program, and other processes share its flags, so it cannot be made non-blocking. A
 * thread therefore writes each line. The thread blocks signals, so a SIGPIPE ends with it. The node limits the rate of
 * its lines, and the thread does not wait for a full pipe, so threads do not pile up. */
#define _GNU_SOURCE /* for the platform layer */

#include "uv/default_log.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "platform/system.h"
#include "platform/threads.h"
#include "uv/background.h"

#define PREFIX "selkie: "

enum { WAIT_MS = 50 };

struct log_job {
    atomic_int owners; /* the caller and the thread */
    char text[];
};

static void release_log_job(struct log_job *job) {
    if (atomic_fetch_sub(&job->owners, 1) == 1) {
        free(job);
    }
}

static void *run_log_job(void *argument) {
    struct log_job *job = argument;
    stderr_try_write(job->text);
    release_log_job(job);
    return NULL;
}

void default_log_write(void *ctx, enum selkie_log_level level, const char *line) {
    (void)ctx;
    if (level > SELKIE_LOG_WARNING) {
        return;
    }
    const size_t size = strlen(line) + sizeof PREFIX "\n";
    struct log_job *job = malloc(sizeof *job + size);
    if (job == NULL) {
        return;
    }
    atomic_init(&job->owners, 2);
    snprintf(job->text, size, PREFIX "%s\n", line);
    pthread_t thread;
    code_keep_loaded();
    if (background_thread_start(&thread, run_log_job, job) != 0) {
        free(job);
        return;
    }
    (void)pthread_detach(thread);
    /* The short wait keeps the lines in order, and saves the last line of a program that exits at once. */
    for (unsigned i = 0; i < WAIT_MS && atomic_load(&job->owners) > 1; i++) {
        system_sleep_ms(1);
    }
    release_log_job(job);
}
