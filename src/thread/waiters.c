#include "thread/waiters.h"

#include "thread/call.h"

void waiter_add(struct list *list, struct waiter *waiter) {
    *waiter = (struct waiter){.mutex = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER};
    list_append(list, &waiter->link);
}

struct waiter *waiter_remove(struct list *list, uint64_t id) {
    LIST_EACH (waiter, list, struct waiter, link) {
        if (waiter->id == id) {
            list_remove(list, &waiter->link);
            return waiter;
        }
    }
    return NULL;
}

void waiter_finish(struct waiter *waiter, int error, struct selkie_thread_notification *notification) {
    pthread_mutex_lock(&waiter->mutex);
    waiter->has_ended = true;
    waiter->error = error;
    waiter->notification = notification;
    pthread_cond_signal(&waiter->ended);
    pthread_mutex_unlock(&waiter->mutex);
}

int waiter_block(selkie_thread *thread, struct list *list, struct waiter *waiter, int start_error) {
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
