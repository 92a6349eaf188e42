/* Gives the event `service-removed` the cause of a loss, such as a failed command. The loss ends when the instance is
 * back, so only the history can tell a crash from a deregistration later. The member's data and its entry for the loss
 * travel separately, and either can arrive first. */
#ifndef SELKIE_AGENT_RUNTIME_LOSS_CAUSES_H
#define SELKIE_AGENT_RUNTIME_LOSS_CAUSES_H

#include "agent/discovery/lost.h"
#include "agent/runtime/history.h"

/* Sets the cause if the event removes an instance whose member has announced its loss. */
void loss_cause_add(const struct lost_instances *lost, struct history *history, struct agent_event *event);

/* Call it after lost_follow_entry, with any key. */
void loss_cause_amend_history(const struct lost_instances *lost, struct history *history, const char *key);

#endif
