/* A runtime without callbacks. The engine puts packets to send, timers and notifications into a queue, and your program
 * takes them out after the call.
 *
 * None of your code runs inside the engine, so it cannot call the engine at the wrong time. The queue copies everything
 * and keeps the order. Its memory is reused, so it allocates nothing once it has grown to the largest burst.
 *
 * Empty the queue after every call to the engine, in one of two ways:
 *   selkie_queue_next      returns notifications, packets, and timers with their delays, for programs that keep timers
 *   selkie_queue_next_due  returns notifications, packets, and the timers that are due; the queue keeps the others.
 *                          This is a complete event loop:
 *
 *       while ((item = selkie_queue_next_due(queue, selkie_clock_us())) != NULL)
 *           ...                                                    (send, print, or selkie_handle_timer)
 *       poll(fds, n, selkie_queue_wait_ms(queue, selkie_clock_us()));
 *       ...                                                        (selkie_handle_data)
 *
 * Each engine needs its own queue. Free the engine first. */
#ifndef SELKIE_QUEUE_H
#define SELKIE_QUEUE_H

#include "selkie/schedule.h"
#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

struct selkie_queue;

/* Creates an empty queue.
 *   allocator      copied; NULL: malloc and free
 *   identity_size  size of an identity, 1 to SELKIE_IDENTITY_MAX. selkie_new overwrites it with the engine's size
 *   limit_bytes    maximum total size of the queued notifications and packets, each with about 350 bytes of overhead;
 *                  0: no limit. Timers do not count, because a lost timer stops a periodic task of the engine
 * Errors: INVALID_CONFIG, NO_MEMORY. */
SELKIE_API int selkie_queue_new(struct selkie_queue **queue, const struct selkie_allocator *allocator,
                                size_t identity_size, size_t limit_bytes) SELKIE_CHECK;

SELKIE_API void selkie_queue_free(struct selkie_queue *queue); /* NULL is allowed */

/* Returns the runtime for selkie_options. It belongs to the queue. */
SELKIE_API const struct selkie_runtime *selkie_queue_runtime(struct selkie_queue *queue);

/* The kinds of items, with the fields of struct selkie_queue_item that each uses. */
enum selkie_queued {
    SELKIE_QUEUED_NOTIFICATION, /* notification */
    SELKIE_QUEUED_SEND,         /* identity, bytes, size */
    SELKIE_QUEUED_TIMER,        /* timer, delay_us */
    SELKIE_QUEUED_COUNT         /* the number of kinds */
};

/* An item of the queue. Fields that its kind does not use are 0. */
struct selkie_queue_item {
    size_t struct_size;
    enum selkie_queued kind;
    const struct selkie_notification *notification;
    const void *identity; /* the destination; aligned for any type */
    const void *bytes;
    size_t size;
    struct selkie_timer timer;
    uint64_t delay_us; /* 0 from selkie_queue_next_due: pass the timer to selkie_handle_timer now */
};

/* Removes and returns the next item, or NULL if the queue is empty. The item and what it points to stay valid until the
 * next call of selkie_queue_next or selkie_queue_next_due. You may call the engine meanwhile. */
SELKIE_API const struct selkie_queue_item *selkie_queue_next(struct selkie_queue *queue);

/* Like selkie_queue_next, but the queue holds timers back until they are due, and returns them after all other items.
 * `now_us` is the current time of any monotonic clock. */
SELKIE_API const struct selkie_queue_item *selkie_queue_next_due(struct selkie_queue *queue, uint64_t now_us);

/* Returns the timeout for poll(2) in a loop with selkie_queue_next_due: milliseconds until the next timer; 0 if an item
 * waits or a timer is due, -1 if there is no timer. */
SELKIE_API int selkie_queue_wait_ms(const struct selkie_queue *queue, uint64_t now_us);

/* Returns how many items of this kind (enum selkie_queued) were lost since the last call for it, because the queue was
 * full or out of memory.
 *   timer         the engine's call also returned SELKIE_E_TIMER_LOST: call selkie_restart_timers
 *   notification  compare your program's state with the engine's members (selkie_next)
 *   send          do nothing: networks lose packets, too */
SELKIE_API uint64_t selkie_queue_lost(struct selkie_queue *queue, int kind);

#ifdef __cplusplus
}
#endif
#endif
