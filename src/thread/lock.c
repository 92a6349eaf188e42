#include "thread/lock.h"

#include <stdbool.h>

void turn_open(struct turn *turn) {
    *turn = (struct turn){.depth = 0};
    (void)pthread_mutex_init(&turn->lock, NULL); /* neither fails without attributes */
    (void)pthread_cond_init(&turn->changed, NULL);
}

void turn_close(struct turn *turn) {
    pthread_cond_destroy(&turn->changed);
    pthread_mutex_destroy(&turn->lock);
}

void turn_take(struct turn *turn) {
    pthread_mutex_lock(&turn->lock);
    bool is_ours = turn->depth > 0 && pthread_equal(turn->holder, pthread_self());
    if (!is_ours) {
        uint64_t ours = turn->asked++;
        while (turn->served != ours) {
            pthread_cond_wait(&turn->changed, &turn->lock);
        }
        turn->holder = pthread_self();
    }
    turn->depth++;
    pthread_mutex_unlock(&turn->lock);
}

void turn_give(struct turn *turn) {
    pthread_mutex_lock(&turn->lock);
    if (--turn->depth == 0) {
        turn->served++;
        if (turn->served != turn->asked) {
            pthread_cond_broadcast(&turn->changed);
        }
    }
    pthread_mutex_unlock(&turn->lock);
}
