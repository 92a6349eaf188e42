/* Checks the paths of the files that the agent creates, before it creates any. The start, a reload and `selkie
 * validate` all use these checks. */
#ifndef SELKIE_AGENT_RUNTIME_OWN_FILES_H
#define SELKIE_AGENT_RUNTIME_OWN_FILES_H

#include "agent/base/log.h"
#include "agent/settings/options.h"

#include <stdbool.h>

/* Returns false if the agent cannot start with these paths. */
bool own_files_check_paths(const struct agent_options *options, struct error *error);

/* Returns false if a group or a directory that the paths need is missing. */
bool own_files_check_prerequisites(const struct agent_options *options, struct error *error);

/* Returns why the agent must run without its snapshot, as a static string, or NULL. */
const char *own_files_snapshot_conflict(const struct agent_options *options);

/* ---- The lock of the snapshot ----
 *
 * Keeps two agents from sharing a snapshot, and the registrations next to it. The lock is on the file SNAPSHOT.lock,
 * because each write replaces the snapshot itself. It lasts until the process exits. */

#define SNAPSHOT_LOCK_SUFFIX ".lock"

/* All zeros at the start. */
struct snapshot_lock {
    bool is_held;
    int file;
};

/* Returns false if another agent keeps the snapshot. Blocks while that agent is leaving. Where no lock is possible, as
 * in a read-only directory, it returns true without one. */
bool snapshot_lock_take(struct snapshot_lock *lock, const char *snapshot, const struct log *log);

/* Makes the next agent wait for this one to exit. */
void snapshot_lock_mark_leaving(const struct snapshot_lock *lock);

#endif
