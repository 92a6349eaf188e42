#define _GNU_SOURCE /* for the platform layer */

#include "uv/background.h"

#include "platform/threads.h"
#include "uv/inner.h"

int background_thread_start(pthread_t *thread, void *(*run)(void *argument), void *argument) {
    struct signal_mask before;
    signals_block(&before);
    int error = pthread_create(thread, NULL, run, argument);
    signals_restore(&before);
    return error;
}

static void *run_write(void *argument) {
    struct file_writer *writer = argument;
    writer->write(writer->inner);
    (void)uv_async_send(&writer->finished);
    return NULL;
}

static void on_writer_closed(uv_handle_t *handle) {
    struct file_writer *writer = handle->data;
    writer->done(writer->inner);
}

static void on_write_finished(uv_async_t *async) {
    struct file_writer *writer = async->data;
    if (writer->has_thread) {
        (void)pthread_join(writer->thread, NULL);
    }
    uv_close((uv_handle_t *)async, on_writer_closed);
}

void file_writer_start(struct file_writer *writer, struct selkie_uv_inner *inner, file_writer_cb *write,
                       file_writer_cb *done) {
    *writer = (struct file_writer){.inner = inner, .write = write, .done = done};
    /* Only the first async handle of a loop can fail, and selkie_uv_init has opened one. */
    (void)uv_async_init(inner->handle->loop, &writer->finished, on_write_finished);
    writer->finished.data = writer;
    writer->has_thread = background_thread_start(&writer->thread, run_write, writer) == 0;
    if (!writer->has_thread) {
        (void)run_write(writer);
    }
}
