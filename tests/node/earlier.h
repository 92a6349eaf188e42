/* Makes a node advertise the capability flags of an earlier version. */
#ifndef EARLIER_H
#define EARLIER_H

#include "selkie/node.h"

/* The node accepts answers only as datagrams, until its tags change. Other members learn that within a second. */
void earlier_takes_no_long_answers(selkie_node *node);

/* A member of version 0.2 that can lead. Holds until its data changes. */
void earlier_casts_no_votes(selkie_node *node);

/* A member of version 0.2, without requests and `owner-id`. Holds until its data changes. */
void earlier_knows_no_requests(selkie_node *node);

#endif
