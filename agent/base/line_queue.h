/* Writes lines to an output whose reader may stall, such as the log.
 *
 * A thread does the writing: O_NONBLOCK would affect the other processes that share the descriptor, and does nothing
 * for a file. A full queue drops its oldest lines, because the last lines say why a process exits. exit() gives all
 * queues a few seconds to drain. Nothing is allocated, so the lack of memory can be reported too. */
#ifndef SELKIE_AGENT_BASE_LINE_QUEUE_H
#define SELKIE_AGENT_BASE_LINE_QUEUE_H

#include "base/list.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

enum { QUEUED_LINE_MAX = 8192 }; /* a longer line is written in parts */

/* Must be static. Set the first four fields. Both functions run in the queue's thread, and may block. */
struct line_queue {
    char *ring;
    size_t capacity;
    void (*write_line)(const char *line, size_t size); /* with its newline */
    void (*write_drop_notice)(uint64_t count);         /* called in place of the dropped lines; may be NULL */

    struct list_link link; /* among the queues with a thread */
    bool has_thread, is_writing, is_asleep;
    uv_mutex_t mutex;
    uv_cond_t changed;
    size_t head, size;
    uint64_t dropped;
    uint64_t period_start_ns, waited_ns;
    unsigned wait_count;
};

/* Adds complete lines. While the reader keeps up, they are written when this returns, so that a crash loses none. The
 * caller waits for that at most 500 times and 50 ms per second, and not at all behind a stalled line. Call it only from
 * the main thread, and not between fork and exec. */
void line_queue_add(struct line_queue *queue, const char *lines);

/* Waits up to 5 seconds for all queues, for a process that is about to die from a signal. */
void line_queue_flush_all(void);

/* For write_line: blocks until all is written, or until an error occurs. */
void line_queue_write_to(int file, const char *line, size_t size);

#endif
