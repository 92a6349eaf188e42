/* Reloads the settings while the agent runs. */
#ifndef SELKIE_AGENT_RUNTIME_RELOAD_H
#define SELKIE_AGENT_RUNTIME_RELOAD_H

#include "agent/runtime/agent_state.h"
#include "cli/json.h"

enum reload_mode {
    RELOAD_CHECKED,
    RELOAD_FORCED,   /* even if members or records depend on a key or an authority that is removed */
    RELOAD_BY_SIGNAL /* checked, but it accepts any key that is new to the agent, because its sender cannot force */
};

enum reload_failure { RELOAD_INVALID, RELOAD_NOT_ALLOWED, RELOAD_NEEDS_FORCE };

/* Reads all settings again, and applies those marked ON_RELOAD (settings/options.c). Returns the response of
 * POST /v1/reload, which the caller frees. If any setting is invalid, nothing changes and it returns NULL. The outcome is
 * also logged. */
json_t *reload_settings(struct agent *agent, enum reload_mode mode, enum reload_failure *failure, struct error *error);

/* The same for SIGHUP, whose sender gets no result. */
void reload_all(struct agent *agent);

/* Reads only the files of --consul-files again, with the same rules and the same log. The error is for a client
 * that may not read those files, so it names only the file and the position. */
bool reload_consul_files(struct agent *agent, struct error *error);

#endif
