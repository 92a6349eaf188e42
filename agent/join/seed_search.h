/* Runs the programs of `--join exec:...` when the node resolves their seeds, with exponential backoff. */
#ifndef SELKIE_AGENT_JOIN_SEED_SEARCH_H
#define SELKIE_AGENT_JOIN_SEED_SEARCH_H

#include "agent/base/context.h"
#include "base/list.h"

struct seed_searches {
    const struct agent_context *context;
    struct list list;
};

/* Implements host.resolve: runs the command with this name, and passes its hosts to the node. */
void seed_search_start(struct seed_searches *searches, uint32_t lookup, const char *name);

/* Stops all programs that are still running. */
void seed_search_stop(struct seed_searches *searches);

#endif
