/* Lists of seeds, separated by commas. */
#ifndef SELKIE_AGENT_SETTINGS_SEED_LIST_H
#define SELKIE_AGENT_SETTINGS_SEED_LIST_H

#include "agent/base/context.h"
#include "agent/settings/options.h"

/* Returns false if the seed does not fit. */
bool seed_list_append(char list[SEEDS_SIZE], const char *seed, size_t length);

/* Adds seeds, separated by commas or spaces, to a copy of the seeds in use, without duplicates. If the list is full, a
 * seed that has become a member is evicted: first among those added at run time, then among the configured ones. */
bool seed_list_add(const struct agent_context *context, char list[SEEDS_SIZE], const char *seeds, struct error *error);

#endif
