/* Checks the paths of the files that the agent creates, before it creates any. The start and `selkie validate` both use
 * these checks. */
#ifndef SELKIE_AGENT_OWN_FILES_H
#define SELKIE_AGENT_OWN_FILES_H

#include "agent/settings/options.h"

/* Returns false if the agent cannot start with these paths. */
bool own_files_check(const struct agent_options *options, struct error *error);

/* Returns why the agent must run without its snapshot, as a static string, or NULL. */
const char *own_files_snapshot_conflict(const struct agent_options *options);

#endif
