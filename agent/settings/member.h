/* Settings of the member that can change while it runs: tags and seeds. */
#ifndef SELKIE_AGENT_SETTINGS_MEMBER_H
#define SELKIE_AGENT_SETTINGS_MEMBER_H

#include "agent/agent_state.h"

/* Copies the node's current tags. */
void member_get_tags(const struct agent *agent, struct tag_list *tags);

/* Applies the differences between these lists to the node's tags. On error, nothing changes. */
bool member_set_tags(struct agent *agent, const struct tag_list *before, const struct tag_list *after,
                     struct error *error);

/* Replaces the seeds with this comma-separated list. */
bool member_set_seeds(struct agent *agent, const char *seeds, struct error *error);

#endif
