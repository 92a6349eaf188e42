/* How a row follows the engine: its state, the times of its status, and its data. The engine drops the data of a member
 * that goes down, so the row *retains* a copy. */
#ifndef SELKIE_NODE_MEMBERS_HISTORY_H
#define SELKIE_NODE_MEMBERS_HISTORY_H

#include "node/members/rows.h"

struct certified_peer;

/* Return the data and the name of a member: from the engine, or from the retained copy if the engine has no data. */
const void *history_data(const selkie_node *node, const struct selkie_member *member, size_t *size);
const void *row_data(const selkie_node *node, const struct member_row *row, size_t *size);
const char *history_name(const selkie_node *node, const struct selkie_member *member);

/* Returns the row of a member of the engine, and adds it if it is missing. Returns NULL if there is no memory. */
struct member_row *history_reserve(selkie_node *node, const struct selkie_member *member);

/* Gives a member that is down the data of its entry in the snapshot, and says that it went down `age_us` ago. */
void history_restore(selkie_node *node, struct member_row *row, uint64_t age_us);

/* Updates the standing of a member whose certificate has been checked again. */
void history_follow_revocation(selkie_node *node, const struct selkie_member *member);

/* Both handle a notification of the engine. The first runs before the other modules are notified, so that they see the
 * new state and times. The second runs after them, and retains or drops the data. */
void history_update_status(selkie_node *node, const struct selkie_notification *notification);
void history_update_data(selkie_node *node, const struct selkie_notification *notification);

/* If there is no memory, the member is listed without its name and tags, or without its reporter. */
void history_retain_data(selkie_node *node, struct member_row *row, const void *data, size_t size);
void history_set_reporter(selkie_node *node, struct member_row *row, const struct certified_peer *peer);

/* These free the retained data, the entry of the snapshot, and all that the row points to. */
void history_drop_data(selkie_node *node, struct member_row *row);
void history_drop_entry(selkie_node *node, struct member_row *row);
void history_free(selkie_node *node, struct member_row *row);

#endif
