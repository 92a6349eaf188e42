/* Calls a function once the loop has polled its sockets again. Long work uses this between its steps, so that the agent
 * still answers probes. A timer does not do that: libuv runs a timer that is due before it polls. */
#ifndef SELKIE_AGENT_BASE_AFTER_POLL_H
#define SELKIE_AGENT_BASE_AFTER_POLL_H

#include <stdbool.h>
#include <uv.h>

struct after_poll {
    uv_idle_t idle; /* runs before each poll, and keeps the poll from blocking */
    void (*callback)(void *context);
    void *context;
};

void after_poll_init(struct after_poll *call, uv_loop_t *loop, void (*callback)(void *context), void *context);

/* Asks for one call. This does nothing if a call is pending, so repeating it never delays the call. It also does
 * nothing after after_poll_close. */
void after_poll_start(struct after_poll *call);

void after_poll_stop(struct after_poll *call);

bool after_poll_is_pending(const struct after_poll *call);

/* The struct must stay valid until the loop has run its close callbacks. */
void after_poll_close(struct after_poll *call);

#endif
