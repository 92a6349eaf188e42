/* Runs the health checks of own instances, and enters their results into the table. */
#ifndef SELKIE_AGENT_SERVICES_OWN_CHECKS_H
#define SELKIE_AGENT_SERVICES_OWN_CHECKS_H

#include "agent/services/services.h"

void own_checks_init_host(struct services *services);

/* own_table_put, with the checks that the instance is going to run. Its record lists them from the start: without them,
 * the instance would pass, and the store might have no room for them later. */
enum service_result own_checks_put_instance(struct own_table *table, const struct agent_options *options,
                                            struct own_request request, struct error *error);

/* The checks of many instances start one after another, within a second. They then also run at different times, and do
 * not stall the loop. Set `count` to the number of instances. */
struct check_spread {
    size_t count, position;
};

/* Returns the delay for the next instance, in milliseconds. */
uint64_t own_checks_next_delay(struct check_spread *spread);

enum check_cause {
    CAUSE_AGENT_START,
    CAUSE_CHANGE, /* a reload, or a new registration */
    CAUSE_EDIT    /* a registration has replaced an offered row, so its new checks are not from before the start */
};

/* Call it for each new row when it is committed, and commit again. New checks first run after `delay_ms`. */
void own_checks_start(struct services *services, struct own_instance *instance, uint64_t delay_ms,
                      enum check_cause cause);

/* Only checks that begin from now on count. */
void own_checks_restart(struct own_instance *instance, struct check_spread *spread);

void own_checks_stop(struct own_instance *instance);

/* Never returns NULL. */
const struct checks *own_checks_of(const struct own_instance *instance);

#endif
