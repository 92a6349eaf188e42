/* Settings of the member that can change while it runs: tags and seeds. */
#ifndef SELKIE_AGENT_SETTINGS_MEMBER_H
#define SELKIE_AGENT_SETTINGS_MEMBER_H

#include "agent/agent_state.h"

/* The tags that the node has. */
void member_get_tags(const struct agent *agent, struct tag_list *tags);

/* Set the tags of the node that differ between these lists. After an error none has changed. */
bool member_set_tags(struct agent *agent, const struct tag_list *before, const struct tag_list *after,
                     struct error *error);

/* Check that all members have room for these tags and one more service; NULL: its tags, and 0: no more service. */
bool member_check_size(const struct agent *agent, const struct tag_list *tags, size_t service_name_size,
                       struct error *error);

/* Join through these seeds from now on, with commas between them. */
bool member_set_seeds(struct agent *agent, const char *seeds, struct error *error);

#endif
