/* Finds settings that version 0.2 accepted, but that do not do what they seem to say. */
#ifndef SELKIE_AGENT_SETTINGS_WARNINGS_H
#define SELKIE_AGENT_SETTINGS_WARNINGS_H

#include "agent/settings/options.h"

/* Adds a notice for each of them. */
void settings_warn(const struct agent_options *options, struct origins *origins);

#endif
