/* Reads the settings of the agent from their sources: configuration files, then the environment, then the flags. */
#ifndef SELKIE_AGENT_SETTINGS_SOURCES_H
#define SELKIE_AGENT_SETTINGS_SOURCES_H

#include "agent/settings/options.h"
#include "cli/arguments.h"

/* Checks each value by itself. An error names the place of the value. */
bool sources_read(struct agent_options *options, const struct arguments *arguments, struct origins *origins,
                  struct error *error);

#endif
