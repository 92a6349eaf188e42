/* Threads of the program that block until an operation of the node has ended. */
#ifndef SELKIE_THREAD_WAITERS_H
#define SELKIE_THREAD_WAITERS_H

#include <pthread.h>
#include <stdbool.h>

#include "selkie/thread.h"

#include "base/list.h"

/* Lives on the stack of the blocked thread. */
struct waiter {
    struct list_link link; /* the node's lock protects the list */
    uint64_t id;           /* of the operation */
    pthread_mutex_t mutex; /* protects the following fields */
    pthread_cond_t ended;
    bool has_ended;
    int error;
    struct selkie_thread_notification *notification; /* the result of a request */
};

/* Call it before the operation starts, because that may end at once. Requires the node's lock. */
void waiter_add(struct list *list, struct waiter *waiter);

/* Removes and returns the waiter of an operation, or NULL if no thread waits for it. Requires the node's lock. */
struct waiter *waiter_remove(struct list *list, uint64_t id);

/* Unblocks a waiter that was removed from its list. Its memory may be gone when this returns. */
void waiter_finish(struct waiter *waiter, int error, struct selkie_thread_notification *notification);

/* Unlocks the node, blocks until waiter_finish, and returns that error. If the operation could not start, it returns
 * `start_error` at once. The node keeps the timeout. */
int waiter_block(selkie_thread *thread, struct list *list, struct waiter *waiter, int start_error);

#endif
