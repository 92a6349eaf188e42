/* A timer with which the kernel kills this process, even if it is stopped. Its command dies with it. Linux only. */
#ifndef SELKIE_AGENT_CLIENT_KILL_TIMER_H
#define SELKIE_AGENT_CLIENT_KILL_TIMER_H

#include "cli/error.h"

#include <stdint.h>
#include <time.h>

struct kill_timer {
#ifdef __linux__
    timer_t timer;
#else
    int unused;
#endif
};

bool kill_timer_init(struct kill_timer *timer, struct error *error);
void kill_timer_free(struct kill_timer *timer);

/* `deadline_us` is a time of selkie_clock_with_sleep_us. 0: never. */
void kill_timer_set(const struct kill_timer *timer, uint64_t deadline_us);

#endif
