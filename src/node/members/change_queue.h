/* The queue of membership changes for the host. They are delivered after the engine has returned, so that the host may
 * call the node from its callback.
 *
 * A change is *reported* once it is queued. A *gap* is a change that was dropped for lack of memory. Later changes are
 * then dropped too, so that none arrives out of order, until changes_run reports what has changed in sum (P31.51). */
#ifndef SELKIE_NODE_MEMBERS_CHANGE_QUEUE_H
#define SELKIE_NODE_MEMBERS_CHANGE_QUEUE_H

#include "selkie/node.h"

#define CHANGE_QUEUE_RETRY_US SELKIE_S(1) /* after a lack of memory */

struct change {
    enum selkie_node_change change;
    struct selkie_node_member member;
    void *strings; /* of `member` */
    size_t strings_size;
    bool has_row_report; /* see row_reports.c */
};

struct change_queue {
    struct change *items;
    size_t first, end; /* of the queued items */
    uint32_t capacity;
    bool has_gaps;
    bool is_self_impaired; /* as the host knows it */
};

bool change_queue_has_reader(const selkie_node *node);

/* Appends a change, with a deep copy of the member. Returns false if there is no memory. */
bool change_queue_append(selkie_node *node, enum selkie_node_change change, const struct selkie_node_member *member);

/* Records a gap, and arms DEADLINE_CHANGES. */
void change_queue_note_gap(selkie_node *node);

/* Returns the next change, or NULL. */
struct change *change_queue_peek(const selkie_node *node);

/* Passes the next change to the host. Returns false if there is none. */
bool change_queue_deliver(selkie_node *node);

void change_queue_free(selkie_node *node);

#endif
