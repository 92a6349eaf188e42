/* What the modules that do I/O may know of their agent. Only the agent itself writes to it. */
#ifndef SELKIE_AGENT_BASE_CONTEXT_H
#define SELKIE_AGENT_BASE_CONTEXT_H

#include "agent/base/log.h"
#include "selkie/uv.h"

struct agent_context {
    uv_loop_t *loop;
    selkie_uv *member;
    const struct agent_options *options; /* a reload changes them in place */
    const struct log *log;
    const char *snapshot_conflict; /* why the agent does not use its --snapshot; or NULL */
    uint64_t start_ms;             /* in loop time */
    bool remembers_members;        /* the snapshot had other members */
    bool is_leaving, has_left;
    bool is_validating; /* `selkie validate` has set the agent up, and it will never run */
};

#endif
