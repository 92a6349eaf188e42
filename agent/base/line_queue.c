#include "agent/base/line_queue.h"

#include "agent/base/background.h"
#include "base/minmax.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SECOND_NS UINT64_C(1000000000)
#define WAIT_PER_SECOND_NS (SECOND_NS / 20)
#define WAITS_PER_SECOND 500 /* each costs two switches between threads, which add up in a burst */
#define LOOK_AGAIN_NS (SECOND_NS / 500)

/* At exit, a slow reader first gets time for all lines, and then for the last ones. */
#define FLUSH_ALL_NS (2 * SECOND_NS)
#define FLUSH_LAST_NS (5 * SECOND_NS)

static struct list started;

/* ---- With the mutex held ---- */

/* `index` is below twice the capacity. A division for each byte would be most of the cost of a line. */
static size_t wrap_index(const struct line_queue *queue, size_t index) {
    return index < queue->capacity ? index : index - queue->capacity;
}

static size_t take_line(struct line_queue *queue, char line[QUEUED_LINE_MAX]) {
    size_t size = 0;
    do {
        line[size++] = queue->ring[queue->head];
        queue->head = wrap_index(queue, queue->head + 1);
        queue->size--;
    } while (queue->size > 0 && size < QUEUED_LINE_MAX && line[size - 1] != '\n');
    if (queue->size == 0) {
        queue->head = 0; /* so that the rest of the ring takes no memory until a reader stalls */
    }
    return size;
}

static void drop_oldest(struct line_queue *queue, size_t kept_size) {
    char line[QUEUED_LINE_MAX];
    while (queue->size > kept_size) {
        (void)take_line(queue, line);
        queue->dropped++;
    }
}

/* The ring has room for them. */
static void append_lines(struct line_queue *queue, const char *lines, size_t size) {
    const size_t tail = wrap_index(queue, queue->head + queue->size);
    const size_t size_before_wrap = min_size(size, queue->capacity - tail);
    memcpy(queue->ring + tail, lines, size_before_wrap);
    memcpy(queue->ring, lines + size_before_wrap, size - size_before_wrap);
    queue->size += size;
}

static bool is_drained(const struct line_queue *queue) {
    return queue->size == 0 && !queue->is_writing;
}

static void wait_until_drained(struct line_queue *queue, uint64_t deadline_ns) {
    for (uint64_t now_ns; !is_drained(queue) && (now_ns = uv_hrtime()) < deadline_ns;) {
        (void)uv_cond_timedwait(&queue->changed, &queue->mutex, deadline_ns - now_ns);
    }
}

/* Returns false if the budget is used up. */
static bool wait_within_budget(struct line_queue *queue) {
    const uint64_t now_ns = uv_hrtime();
    if (now_ns - queue->period_start_ns >= SECOND_NS) {
        queue->period_start_ns = now_ns;
        queue->waited_ns = 0;
        queue->wait_count = 0;
    }
    if (queue->waited_ns >= WAIT_PER_SECOND_NS || queue->wait_count >= WAITS_PER_SECOND) {
        return false;
    }
    queue->wait_count++;
    uv_cond_broadcast(&queue->changed);
    wait_until_drained(queue, now_ns + WAIT_PER_SECOND_NS - queue->waited_ns);
    queue->waited_ns += uv_hrtime() - now_ns;
    return true;
}

/* In a burst, waking the thread for each line would cost more than writing the line. So the thread first looks again by
 * itself. */
static void wait_for_lines(struct line_queue *queue) {
    uv_cond_broadcast(&queue->changed);
    (void)uv_cond_timedwait(&queue->changed, &queue->mutex, LOOK_AGAIN_NS);
    queue->is_asleep = true;
    while (queue->size == 0) {
        uv_cond_wait(&queue->changed, &queue->mutex);
    }
    queue->is_asleep = false;
}

/* ---- The thread ---- */

/* Another process may have made the descriptor non-blocking. */
void line_queue_write_to(int file, const char *line, size_t size) {
    while (size > 0) {
        const ssize_t written = write(file, line, size);
        if (written > 0) {
            line += written;
            size -= (size_t)written;
        } else if (written < 0 && (errno == EAGAIN || errno == EINTR)) {
            (void)poll(&(struct pollfd){.fd = file, .events = POLLOUT}, 1, -1);
        } else {
            return;
        }
    }
}

static void write_next_line(struct line_queue *queue) {
    char line[QUEUED_LINE_MAX];
    uv_mutex_lock(&queue->mutex);
    queue->is_writing = false;
    if (queue->size == 0) {
        wait_for_lines(queue);
    }
    const size_t size = take_line(queue, line);
    const uint64_t dropped = queue->dropped;
    queue->dropped = 0;
    queue->is_writing = true;
    uv_mutex_unlock(&queue->mutex);
    if (dropped > 0 && queue->write_drop_notice != NULL) {
        queue->write_drop_notice(dropped);
    }
    queue->write_line(line, size);
}

static void *write_lines(void *queue) {
    for (;;) {
        write_next_line(queue);
    }
    return NULL;
}

/* ---- The caller ---- */

void line_queue_flush_all(void) {
    const uint64_t start_ns = uv_hrtime();
    LIST_EACH (queue, &started, struct line_queue, link) {
        uv_mutex_lock(&queue->mutex);
        wait_until_drained(queue, start_ns + FLUSH_ALL_NS);
        drop_oldest(queue, QUEUED_LINE_MAX);
        uv_mutex_unlock(&queue->mutex);
    }
    LIST_EACH (queue, &started, struct line_queue, link) {
        uv_mutex_lock(&queue->mutex);
        wait_until_drained(queue, start_ns + FLUSH_LAST_NS);
        uv_mutex_unlock(&queue->mutex);
    }
}

static bool start_thread(struct line_queue *queue) {
    if (uv_mutex_init(&queue->mutex) != 0) {
        return false;
    }
    if (uv_cond_init(&queue->changed) != 0) {
        uv_mutex_destroy(&queue->mutex);
        return false;
    }
    if (background_run_detached(write_lines, queue) != 0) {
        uv_cond_destroy(&queue->changed);
        uv_mutex_destroy(&queue->mutex);
        return false;
    }
    if (list_is_empty(&started)) {
        (void)atexit(line_queue_flush_all);
    }
    list_prepend(&started, &queue->link);
    queue->has_thread = true;
    return true;
}

void line_queue_add(struct line_queue *queue, const char *lines) {
    const size_t size = min_size(strlen(lines), queue->capacity);
    if (!queue->has_thread && !start_thread(queue)) {
        queue->write_line(lines, size); /* better than a process that fails in silence */
        return;
    }
    uv_mutex_lock(&queue->mutex);
    const bool keeps_up = is_drained(queue);
    drop_oldest(queue, queue->capacity - size);
    append_lines(queue, lines, size);
    const bool has_waited = keeps_up && wait_within_budget(queue);
    if (!has_waited && queue->is_asleep) {
        uv_cond_broadcast(&queue->changed);
    }
    uv_mutex_unlock(&queue->mutex);
}
