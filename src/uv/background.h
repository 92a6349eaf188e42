/* Threads for work that blocks.
 *
 * The library never starts libuv's thread pool. The pool joins its threads at exit, which crashes the child of a fork,
 * because the child has none of them. */
#ifndef SELKIE_UV_BACKGROUND_H
#define SELKIE_UV_BACKGROUND_H

#include <pthread.h>
#include <stdbool.h>
#include <uv.h>

struct selkie_uv_inner;

/* Like pthread_create, but the thread blocks signals, so that they are delivered to the application's threads. */
int background_thread_start(pthread_t *thread, void *(*run)(void *argument), void *argument);

typedef void file_writer_cb(struct selkie_uv_inner *inner);

/* Runs one write at a time. Each file has its own writer, so that a stuck disk under one does not delay the other. */
struct file_writer {
    struct selkie_uv_inner *inner;
    file_writer_cb *write, *done;
    uv_async_t finished; /* open only during a write, which thus keeps the loop alive */
    pthread_t thread;
    bool has_thread;
};

/* Calls `write` on a new thread, and later `done` on the loop, which may start the next write or free the writer. If
 * the process cannot have another thread, this function calls `write` itself: a late loop is better than lost data. */
void file_writer_start(struct file_writer *writer, struct selkie_uv_inner *inner, file_writer_cb *write,
                       file_writer_cb *done);

#endif
