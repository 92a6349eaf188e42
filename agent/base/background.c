/* The result comes back through a pipe. Nothing is shared with the thread, so an exiting process need not wait for
 * it. */
#include "agent/base/background.h"

#include "cli/memory.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Owned by the thread. */
struct job {
    background_work *work;
    uv_file pipe;
    char result[BACKGROUND_RESULT_MAX];
    char text[];
};

/* Owned by the loop. */
struct background {
    uv_pipe_t pipe;
    void (*done)(void *context, const void *result, size_t size);
    void *context;
    size_t size;
    char result[BACKGROUND_RESULT_MAX];
};

/* ---- The thread ---- */

static void *run(void *argument) {
    struct job *job = argument;
    size_t size = job->work(job->text, job->result);
    ssize_t written = write(job->pipe, job->result, size);
    (void)written; /* if it fails, the loop gets nothing, as if there was no result */
    close(job->pipe);
    free(job);
    return NULL;
}

int background_run_detached(void *(*function)(void *argument), void *argument) {
    sigset_t all, before;
    pthread_attr_t attributes;
    pthread_t thread;
    int failed = pthread_attr_init(&attributes);
    if (failed != 0) {
        return failed;
    }
    (void)pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    failed = pthread_create(&thread, &attributes, function, argument);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    return failed;
}

/* ---- The loop ---- */

static void on_closed(uv_handle_t *handle) {
    struct background *background = handle->data;
    if (background->done != NULL) {
        background->done(background->context, background->result, background->size);
    }
    free(background);
}

static void provide_buffer(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    struct background *background = handle->data;
    (void)size;
    *buffer =
        uv_buf_init(background->result + background->size, (unsigned)(sizeof background->result - background->size));
}

/* With a full buffer libuv reports UV_ENOBUFS, which also ends the result. */
static void on_result(uv_stream_t *pipe, ssize_t size, const uv_buf_t *buffer) {
    struct background *background = pipe->data;
    (void)buffer; /* background->result */
    if (size < 0) {
        uv_close((uv_handle_t *)pipe, on_closed);
    } else {
        background->size += (size_t)size;
    }
}

static int listen_to(struct background *background, uv_loop_t *loop, uv_file pipe) {
    (void)uv_pipe_init(loop, &background->pipe, 0);
    background->pipe.data = background;
    int failed = uv_pipe_open(&background->pipe, pipe);
    if (failed != 0) {
        close(pipe);
        return failed;
    }
    uv_unref((uv_handle_t *)&background->pipe);
    return uv_read_start((uv_stream_t *)&background->pipe, provide_buffer, on_result);
}

int background_start(uv_loop_t *loop, background_work *work, const char *text,
                     void (*done)(void *context, const void *result, size_t size), void *context) {
    uv_file ends[2];
    int failed = uv_pipe(ends, UV_NONBLOCK_PIPE, 0);
    if (failed != 0) {
        return failed;
    }
    size_t size = strlen(text) + 1;
    struct background *background = memory_zeroed(1, sizeof *background);
    struct job *job = memory_zeroed(1, sizeof *job + size);
    job->work = work;
    job->pipe = ends[1];
    memcpy(job->text, text, size);
    failed = listen_to(background, loop, ends[0]);
    if (failed == 0) {
        failed = uv_translate_sys_error(background_run_detached(run, job));
    }
    if (failed != 0) {
        close(job->pipe);
        free(job);
        uv_close((uv_handle_t *)&background->pipe, on_closed);
        return failed;
    }
    background->done = done;
    background->context = context;
    return 0;
}
