/* Adding seeds to those of a running agent. */
#ifndef SELKIE_AGENT_SETTINGS_SEED_LIST_H
#define SELKIE_AGENT_SETTINGS_SEED_LIST_H

#include "agent/agent_state.h"

/* Add seeds, with commas or spaces between them, to a copy of agent->seeds. Those that are there stay once. If there is no
 * room, one that became a member goes: first of those that were added while the agent runs, then of those of its
 * settings. */
bool seed_list_add(const struct agent *agent, char list[SEEDS_SIZE], const char *seeds, struct error *error);

#endif
