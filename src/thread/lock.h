/* A recursive ticket lock, which protects the node and its loop. Threads get it in FIFO order, so a program that calls
 * all the time cannot starve the node's thread. */
#ifndef SELKIE_THREAD_LOCK_H
#define SELKIE_THREAD_LOCK_H

#include <pthread.h>
#include <stdint.h>

struct ticket_lock {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    uint64_t next_ticket, now_serving; /* tickets issued, and the ticket that may hold the lock */
    pthread_t holder;
    unsigned depth; /* recursion depth; 0: unlocked */
};

void ticket_lock_init(struct ticket_lock *lock);
void ticket_lock_free(struct ticket_lock *lock);

/* The holder may acquire the lock again. */
void ticket_lock_acquire(struct ticket_lock *lock);
void ticket_lock_release(struct ticket_lock *lock);

#endif
