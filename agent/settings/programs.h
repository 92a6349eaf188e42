/* Checks that the programs which the settings name can run: handlers, health checks and seed programs. */
#ifndef SELKIE_AGENT_SETTINGS_PROGRAMS_H
#define SELKIE_AGENT_SETTINGS_PROGRAMS_H

#include "agent/settings/options.h"

/* A program that cannot run is an error. If the `running` settings have it too, it only gets a notice: a broken handler
 * must not block a reload that rotates a key. `running` may be NULL. */
bool programs_check(const struct agent_options *options, const struct agent_options *running, struct origins *origins,
                    struct error *error);

#endif
