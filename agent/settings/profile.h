/* The timing profiles of the agent. */
#ifndef SELKIE_AGENT_SETTINGS_PROFILE_H
#define SELKIE_AGENT_SETTINGS_PROFILE_H

#include "agent/settings/options.h"

void profile_fill(enum agent_profile profile, struct selkie_config *config);

#define PROFILE_MIN_PROBE_PERIOD SELKIE_MS(250) /* of all profiles */

/* Checks --failed-after, whose lower limit follows from the profile. */
bool profile_check(const struct agent_options *options, struct error *error);

#endif
