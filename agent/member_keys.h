/* The encryption keys of this member: loads the key file into the node, and stores changes. */
#ifndef SELKIE_AGENT_MEMBER_KEYS_H
#define SELKIE_AGENT_MEMBER_KEYS_H

#include "agent/agent_state.h"

/* Reads the key file, if one is configured. */
bool member_read_keys(const struct agent_options *options, struct cluster_keys *keys, struct error *error);

/* Replaces the node's keys. There must be at least one key. */
bool member_set_keys(struct agent *agent, const struct cluster_keys *keys, struct error *error);

/* Implements host.store_keys: writes the key file, and updates the agent's copy of the keys. */
const char *member_store_keys(void *ctx, const struct selkie_node_key_change *change);

#endif
