/* Keeps the losses that are only in this agent's memory across a restart, in a file next to the snapshot:
 *
 *     {"version": 1, "cluster": "prod", "saved_ms": 1799168400000,
 *      "losses": {"selkie/lost/web/10.0.0.2:7946/web:80":
 *                 {"age_ms": 1200, "generation": 1799160000000, "endpoints": 2, "record": {}}},
 *      "known": {"selkie/lost/web/10.0.0.3:7946/web:80": true}, "endpoints": {"web": 1, "db": 3}}
 *
 * lost.h describes the keys and the records. `saved_ms` is the wall-clock time at which the losses had their `age_ms`.
 * `generation` is that of the failed member, or 0. The number of a loss is missing in version 0.15, and 0 until it is
 * known. Only a stop fills the outer `endpoints`, for the members that fail while the agent is down. The file exists
 * only once there has been something to save.
 *
 * `known` is only for a rollback: version 0.15 would take each instance that is not listed there for a replacement.
 * Version 0.15 ignores the file if the generation in the snapshot is later than `saved_ms`. So we write the file again
 * for each new generation, or a rollback would lose its contents. */
#ifndef SELKIE_AGENT_DISCOVERY_LOST_FILE_H
#define SELKIE_AGENT_DISCOVERY_LOST_FILE_H

#include "agent/discovery/lost.h"
#include "agent/discovery/saved_file.h"

#define LOST_FILE_SUFFIX ".lost" /* after the path of the snapshot */

/* All zeros is a closed file. */
struct lost_file {
    struct lost_instances *lost;
    struct saved_file file;
    uv_timer_t timer;    /* runs while there are unsaved changes */
    uint64_t allowed_ms; /* the earliest time of the next write */
};

/* Restores the losses, and saves their changes from now on. Call it before `lost` follows any change. */
void lost_file_open(struct lost_file *file, struct lost_instances *lost, const struct agent_context *context);

/* Saves the last changes. Call it before lost_free. */
void lost_file_close(struct lost_file *file);

#endif
