/* Makes the member data follow settings that have passed their trial (trial.h), at a start and at a reload. Other
 * members can see each step. `tags` are those of the settings, with the changes of `selkie tags`. */
#ifndef SELKIE_AGENT_RUNTIME_MEMBER_DATA_H
#define SELKIE_AGENT_RUNTIME_MEMBER_DATA_H

#include "agent/runtime/agent_state.h"

/* The first step of a reload, which only makes room: withdraws the instances, tags and elections that the settings no
 * longer have. `rights` are those of the credential that the member is to have. */
void member_data_withdraw(struct agent *agent, const struct agent_options *options, const struct tag_list *tags,
                          const char *rights);

/* For a credential that does not allow the present tags: also withdraws those that get another value. */
void member_data_withdraw_changed_tags(struct agent *agent, const struct tag_list *tags);

/* Publishes the instances, tags and elections. Call services_use_settings afterwards. Instances and elections that the
 * node refuses are retried. Returns false if it has refused the tags. */
bool member_data_apply(struct agent *agent, const struct agent_options *options, const struct tag_list *tags,
                       struct error *error);

#endif
