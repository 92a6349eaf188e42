/* Delivers notifications to the application (P20). */
#ifndef SELKIE_ENGINE_NOTIFY_H
#define SELKIE_ENGINE_NOTIFY_H

#include "engine/state.h"

/* Each function builds one notification: about another member, about ourselves, about a packet, or about the current
 * probe. `old_identity` may be NULL. */
void notify_member(selkie *engine, enum selkie_notification_kind kind, const struct selkie_member *member,
                   const void *old_identity);
void notify_ourselves(selkie *engine, enum selkie_notification_kind kind, const void *old_identity);
void notify_header(selkie *engine, enum selkie_notification_kind kind, const struct selkie_header *header);
void notify_probe_failed(selkie *engine);

#endif
