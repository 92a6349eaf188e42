/* The members that can lead, which are also the voters, and the check that the quorum is a majority of them. */
#ifndef SELKIE_NODE_LEADER_VOTERS_H
#define SELKIE_NODE_LEADER_VOTERS_H

#include "node/members/tags.h"

/* Returns true if this node is a member that can take part in elections: it has an address and is not leaving. */
bool voters_is_member(const selkie_node *node);

/* Returns what the data of another member says about leading. A member that is down cannot lead. */
struct candidacy voters_candidacy_of(const selkie_node *node, const struct selkie_member *member);

/* Iterates over the other members that can lead and are not down, like selkie_next. */
bool voters_next(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_member *member);

/* The voters or the quorum may have changed: check the quorum soon. */
void voters_changed(selkie_node *node);

/* Another voter has asked for a vote, so it has a quorum. Warns if this voter has none. */
void voters_note_quorum_of_other(selkie_node *node);

/* The deadline: warns if the quorum is no majority. */
void voters_check_quorum(selkie_node *node);

#endif
