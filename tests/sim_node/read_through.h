/* What the option owns_among costs in ordinary faults: a read-through cache in the simulator, with the option and
 * without it. A fifth of the requests are writes. Several servers also have a client that is no candidate. */
#ifndef READ_THROUGH_H
#define READ_THROUGH_H

#include <stdint.h>

enum scenario_kind {
    SCENARIO_LOSS,
    SCENARIO_CHURN,           /* every 10 s, a server stops, crashes or pauses for up to a second */
    SCENARIO_ROLLING_RESTART, /* a server every 5 s */
    SCENARIO_JOINT_START,     /* the requests begin with the start of all members */
    SCENARIO_SILENT_SEEDS     /* likewise, and the seeds do not exist */
};

struct scenario {
    const char *name;
    enum scenario_kind kind;
    unsigned servers, loss_percent, seconds;
    uint64_t timeout_us; /* of requests. 0: the default */
};

/* Prints both results. Fails if the option costs over 0.1 points of failed requests, or over 2 points of hits. */
void read_through_compare(const struct scenario *scenario, uint64_t first_seed, unsigned seeds);

#endif
