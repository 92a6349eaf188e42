/* Runs the catalog in an agent: its timer, and its file next to the snapshot. */
#ifndef SELKIE_AGENT_DISCOVERY_DISCOVERY_H
#define SELKIE_AGENT_DISCOVERY_DISCOVERY_H

#include "agent/base/after_poll.h"
#include "agent/base/context.h"
#include "agent/discovery/saved_file.h"

#define CATALOG_FILE_SUFFIX ".catalog" /* after the path of the snapshot */

struct discovery {
    const struct agent_context *context;
    struct catalog *catalog;
    struct lost_instances *lost; /* reviewed after each tick; may be NULL */
    uv_timer_t timer;            /* for the periodic ticks */
    struct after_poll requested_tick;
    struct saved_file file;
    uint64_t version, hash; /* of the catalog and the text that were saved last */
    uint64_t allowed_ms;    /* the earliest time of the next write */
};

/* Call it as soon as the node exists. */
struct catalog *discovery_open(struct discovery *discovery, const struct agent_context *context);

/* Call it once the node has its seeds. It reads the file. */
void discovery_start(struct discovery *discovery);

/* Writes the file a last time. The catalog is freed when the loop closes its handles. */
void discovery_close(struct discovery *discovery);

#endif
