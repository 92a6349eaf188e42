/* The member list as the program sees it, and the order in which the files of this module follow the engine. */
#ifndef SELKIE_NODE_MEMBERS_MEMBERS_H
#define SELKIE_NODE_MEMBERS_MEMBERS_H

#include "selkie/node.h"

static inline bool member_is_live(const struct selkie_node_member *member) {
    return member->status == SELKIE_MEMBER_ALIVE || member->status == SELKIE_MEMBER_SUSPECT;
}

/* Describes a member for the program; one without a slot is this node. Valid as long as its data in the engine. */
struct selkie_node_member member_describe(const selkie_node *node, const struct selkie_member *member);

/* Before the other modules get a notification: updates times and names. */
void members_notify(selkie_node *node, const struct selkie_notification *notification);

/* After they have got it: releases what they still needed. */
void members_finish_notify(selkie_node *node, const struct selkie_notification *notification);

void member_slots_free(selkie_node *node);

/* Returns true if the member is down, and has said so itself or is revoked. */
bool member_has_left(const selkie_node *node, const struct selkie_member *member);

#endif
