/* Limits the time that a server's handlers take in one iteration of the loop.
 *
 * Many requests can arrive at once, and many streams can be ready for more. Each needs little time, but together they
 * would delay probes and the leader's lease. So once the budget of an iteration is used up, further work waits for the
 * next iterations, in order. Internal to this directory. */
#ifndef SELKIE_AGENT_HTTP_TURNS_H
#define SELKIE_AGENT_HTTP_TURNS_H

#include "base/list.h"

#include <stdbool.h>
#include <uv.h>

struct http_turn {
    struct list_link link;
    void (*work)(void *context); /* NULL: it is not waiting */
    void *context;
};

struct http_turns {
    struct list queue;
    uint64_t spent_ns;        /* in this iteration */
    uv_idle_t next_iteration; /* runs while time was spent, or work waits */
};

void http_turns_init(struct http_turns *turns, uv_loop_t *loop);

/* Calls `work` now, or in a later iteration. It may free the turn. Does nothing if the turn is waiting already. */
void http_turns_take(struct http_turns *turns, struct http_turn *turn, void (*work)(void *context), void *context);

/* The same, but never before this call has returned. */
void http_turns_queue(struct http_turns *turns, struct http_turn *turn, void (*work)(void *context), void *context);

/* Returns false if the turn was not waiting. */
bool http_turns_cancel(struct http_turns *turns, struct http_turn *turn);

/* Cancel all turns before the loop continues, and take no more. */
void http_turns_stop(struct http_turns *turns);

#endif
