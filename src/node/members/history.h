/* What the engine does not keep about a member: when its status changed, and its data after it went down. */
#ifndef SELKIE_NODE_MEMBERS_HISTORY_H
#define SELKIE_NODE_MEMBERS_HISTORY_H

#include "selkie/node.h"

struct member_history {
    uint64_t since_us;     /* when it got its current status; 0: unknown */
    uint64_t known_since;  /* when this identity became a member here */
    uint64_t silent_since; /* when it became suspect, or down without a suspicion; 0: it is alive */
    bool failed;           /* it went down without leaving, and has not been back since */
    void *data;            /* the last data of a member that is down; NULL: none */
    size_t data_size;
};

/* Returns NULL, or a history of zeros, if nothing is known about the member. */
const struct member_history *history_find(const selkie_node *node, uint32_t slot);

/* The data and the name of a member, even if it is down. */
const void *history_data(const selkie_node *node, const struct selkie_member *member, size_t *size);
const char *history_name(const selkie_node *node, const struct selkie_member *member);

/* Records a member of the previous run that has not come back. Its slot must be reserved. */
void history_restore(selkie_node *node, const struct selkie_member *member, uint64_t since_us, const void *data,
                     size_t size);

/* Both follow the engine. The first comes before the other modules are notified, so that they see the new times. The
 * second comes after them, and retains or drops the data. */
void history_update_status(selkie_node *node, const struct selkie_notification *notification);
void history_update_data(selkie_node *node, const struct selkie_notification *notification);

void history_free(selkie_node *node);

#endif
