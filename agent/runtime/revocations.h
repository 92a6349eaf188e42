/* Where the agent keeps revocations: in --revocations-file, or SNAPSHOT.revocations, or CREDENTIAL.revocations. The
 * libuv host writes the file. */
#ifndef SELKIE_AGENT_RUNTIME_REVOCATIONS_H
#define SELKIE_AGENT_RUNTIME_REVOCATIONS_H

#include "agent/base/writer.h"
#include "agent/settings/options.h"
#include "base/list.h"
#include "selkie/credential.h"

#define REVOCATIONS_SUFFIX ".revocations"

/* All zeros at the start. */
struct revocations {
    char path[PATH_SIZE + sizeof REVOCATIONS_SUFFIX]; /* "": none yet. Once chosen, it stays until the agent exits */
    struct list waits;                                /* for the disk */
    bool has_logged_self;                             /* that this member is revoked */
};

struct agent;

/* Call this before the node starts, and after each change of its credential. Warns if the file cannot be written. */
void revocations_choose_path(struct agent *agent, const struct agent_options *options);

/* Applies the stored lines that the node lacks: it keeps none of an authority while it does not trust it. */
void revocations_apply_file(struct agent *agent);

/* Logs once that this member is revoked, and what follows from it. */
void revocations_log_self(struct agent *agent);

/* Returns true if all revocations that the node holds are on disk. */
bool revocations_are_stored(const struct agent *agent);

/* Calls `done` as writer_wait does. */
void revocations_wait_until_stored(struct agent *agent, writer_done *done, void *context);

/* Writes the revocations again, in case somebody has deleted or replaced the file. */
void revocations_restore(struct agent *agent);

/* Ends the waits. */
void revocations_stop(struct agent *agent);

/* Implements host.revoked. The libuv host has stored the revocation already. */
bool revocations_notice(void *ctx, const struct selkie_revocation *revocation);

#endif
