/* `selkie drain --all` and `selkie undrain --all`. Both return the exit status, and wait until `deadline_us`, a time of
 * selkie_clock_us, for the change to take effect. */
#ifndef SELKIE_AGENT_CLIENT_MAINTENANCE_H
#define SELKIE_AGENT_CLIENT_MAINTENANCE_H

#include "agent/client/client.h"

/* `reason`: "" keeps the reason of a maintenance that is on already. */
int maintenance_begin(const struct client_options *options, const char *reason, uint64_t deadline_us,
                      struct error *error);

int maintenance_end(const struct client_options *options, uint64_t deadline_us, struct error *error);

/* Warns on standard error that undrained instances stay out of rotation, if this machine is in maintenance. */
void maintenance_warn_if_on(const struct client_options *options);

#endif
