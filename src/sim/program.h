/* What runs at a host: a program that gets packets and timers, and uses the clock of the host. It is a single engine
 * (engine.c) or a program of the caller (foreign.c). */
#ifndef SELKIE_SIM_PROGRAM_H
#define SELKIE_SIM_PROGRAM_H

#include "sim/state.h"

struct program {
    void (*start)(struct host *host);                                /* with host->identity */
    void (*stop)(struct host *host);                                 /* without a leave update */
    int (*packet)(struct host *host, const struct packet *packet);   /* returns 0, or an error */
    void (*refusal)(struct host *host, const struct packet *packet); /* packet->from refused it */
    void (*timer)(struct host *host, const struct event *event); /* EVENT_TIMER or EVENT_JOIN, which it has pushed */

    /* Calls of the scenario. */
    void (*join)(struct host *host); /* through host->via */
    void (*leave)(struct host *host);
    void (*set_data)(struct host *host);                  /* host->data */
    void (*woken)(struct host *host, uint64_t missed_us); /* it notices that it was paused for this long */

    bool packets_first; /* after a pause it gets the packets that waited first, and otherwise the timers */
};

#endif
