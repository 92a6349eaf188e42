/* A recursive ticket lock, which protects the node and its loop. Threads get it in FIFO order, so a program that calls
 * all the time cannot starve the node's thread. */
#ifndef SELKIE_THREAD_LOCK_H
#define SELKIE_THREAD_LOCK_H

#include <pthread.h>
#include <stdint.h>

struct turn {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    uint64_t asked, served; /* tickets issued, and the ticket that may hold the lock */
    pthread_t holder;
    unsigned depth; /* recursion depth; 0: unlocked */
};

void turn_open(struct turn *turn);
void turn_close(struct turn *turn);

/* The holder may acquire the lock again. */
void turn_take(struct turn *turn);
void turn_give(struct turn *turn);

#endif
