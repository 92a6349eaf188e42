#include "thread/waiters.h"

#include "thread/call.h"

void waiter_add(struct waiter **list, struct waiter *waiter) {
    *waiter = (struct waiter){.next = *list, .mutex = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER};
    *list = waiter;
}

struct waiter *waiter_remove(struct waiter **list, uint64_t id) {
    struct waiter **link = list;
    while (*link != NULL && (*link)->id != id) {
        link = &(*link)->next;
    }
    struct waiter *waiter = *link;
    if (waiter != NULL) {
        *link = waiter->next;
    }
    return waiter;
}

void waiter_finish(struct waiter *waiter, int error, struct selkie_thread_notification *notification) {
    pthread_mutex_lock(&waiter->mutex);
    waiter->has_ended = true;
    waiter->error = error;
    waiter->notification = notification;
    pthread_cond_signal(&waiter->ended);
    pthread_mutex_unlock(&waiter->mutex);
}

int waiter_block(selkie_thread *thread, struct waiter **list, struct waiter *waiter, int start_error) {
    if (start_error != 0) {
        (void)waiter_remove(list, waiter->id);
        waiter_finish(waiter, start_error, NULL);
    }
    (void)thread_call_end(thread, 0);
    pthread_mutex_lock(&waiter->mutex);
    while (!waiter->has_ended) {
        pthread_cond_wait(&waiter->ended, &waiter->mutex);
    }
    pthread_mutex_unlock(&waiter->mutex);
    pthread_cond_destroy(&waiter->ended);
    pthread_mutex_destroy(&waiter->mutex);
    return waiter->error;
}
