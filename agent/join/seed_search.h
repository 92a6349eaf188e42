/* Runs the programs of `--join exec:...` when the node resolves their seeds, with exponential backoff. */
#ifndef SELKIE_AGENT_JOIN_SEED_SEARCH_H
#define SELKIE_AGENT_JOIN_SEED_SEARCH_H

#include <stdint.h>

struct agent;

/* Implements host.resolve: runs the command with this name, and passes its hosts to the node. */
void seed_search_start(struct agent *agent, uint32_t lookup, const char *name);

/* Stops all programs that are still running. */
void seed_search_stop(struct agent *agent);

#endif
