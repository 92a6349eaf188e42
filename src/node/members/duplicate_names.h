/* Members with the same name. A program that starts again at another address, as containers do, is a new member to the
 * engine, and its former entry stays as failed. The name tells that both are one.
 *
 * A failed member is *replaced* by a live one that has its name and started later, unless both lived side by side for
 * over 30 s: then two machines share a name by mistake. A replaced member is in no list. */
#ifndef SELKIE_NODE_MEMBERS_DUPLICATE_NAMES_H
#define SELKIE_NODE_MEMBERS_DUPLICATE_NAMES_H

#include "selkie/node.h"

#define DUPLICATE_NAMES_OVERLAP_US SELKIE_S(30) /* longer than it takes to suspect a member that crashed */

/* Finds the next live member with the name of this node. *place is 0 at the beginning. */
bool duplicate_names_next_of_ours(const selkie_node *node, uint32_t *place, struct selkie_member *member);

/* Returns true if this live member may be our own former process: it started before, and others may not know yet that
 * it crashed. */
bool duplicate_names_may_be_former(const selkie_node *node, const struct selkie_member *member);

/* Finds the live member that replaces this failed one. It may be this node itself, without a slot. */
bool duplicate_names_find_live(const selkie_node *node, const struct selkie_member *failed, struct selkie_member *live);

/* Finds the next failed member that this live one replaces, without those that are marked as replaced already. *place
 * is 0 at the beginning. */
bool duplicate_names_next_failed(const selkie_node *node, const struct selkie_member *live, uint32_t *place,
                                 struct selkie_member *failed);

/* This failed member was replaced. The engine remembers it for some minutes, because others may still tell of it. */
void duplicate_names_replace(selkie_node *node, const struct selkie_member *failed);

bool duplicate_names_is_replaced(const selkie_node *node, uint32_t slot);

/* Follows the engine: indexes names, and unmarks a replaced member that comes back. */
void duplicate_names_notify(selkie_node *node, const struct selkie_notification *notification);

/* The deadline: let the engine forget members that were replaced. */
void duplicate_names_forget(selkie_node *node);

#endif
