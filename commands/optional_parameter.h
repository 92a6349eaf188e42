/* Parameters that only change how much a response contains. After an upgrade, the agent runs its earlier version until it
 * restarts, and refuses them. */
#ifndef SELKIE_COMMANDS_OPTIONAL_PARAMETER_H
#define SELKIE_COMMANDS_OPTIONAL_PARAMETER_H

#include "commands/client.h"

/* Like client_request with GET, after adding the parameter to the target. If the agent refuses that request as invalid,
 * it sends the target alone. */
json_t *get_with_optional_parameter(const struct client_options *options, const char *target, const char *name,
                                    const char *value, int *code, struct error *error);

/* The same for a route that describes members, and a caller that does not need their instances. */
json_t *get_without_services(const struct client_options *options, const char *target, int *code, struct error *error);

#endif
