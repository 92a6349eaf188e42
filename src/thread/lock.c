#include "thread/lock.h"

#include <stdbool.h>

void ticket_lock_init(struct ticket_lock *lock) {
    *lock = (struct ticket_lock){.depth = 0};
    (void)pthread_mutex_init(&lock->mutex, NULL); /* neither fails without attributes */
    (void)pthread_cond_init(&lock->changed, NULL);
}

void ticket_lock_free(struct ticket_lock *lock) {
    pthread_cond_destroy(&lock->changed);
    pthread_mutex_destroy(&lock->mutex);
}

void ticket_lock_acquire(struct ticket_lock *lock) {
    pthread_mutex_lock(&lock->mutex);
    bool is_ours = lock->depth > 0 && pthread_equal(lock->holder, pthread_self());
    if (!is_ours) {
        uint64_t ticket = lock->next_ticket++;
        while (lock->now_serving != ticket) {
            pthread_cond_wait(&lock->changed, &lock->mutex);
        }
        lock->holder = pthread_self();
    }
    lock->depth++;
    pthread_mutex_unlock(&lock->mutex);
}

void ticket_lock_release(struct ticket_lock *lock) {
    pthread_mutex_lock(&lock->mutex);
    if (--lock->depth == 0) {
        lock->now_serving++;
        if (lock->now_serving != lock->next_ticket) {
            pthread_cond_broadcast(&lock->changed);
        }
    }
    pthread_mutex_unlock(&lock->mutex);
}
