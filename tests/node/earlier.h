/* Makes a node advertise fewer capabilities, as does a member whose name and tags leave no byte for its flags. */
#ifndef EARLIER_H
#define EARLIER_H

#include "selkie/node.h"

/* The node accepts answers only as datagrams, until its tags change. Other members learn that within a second. */
void earlier_takes_no_long_answers(selkie_node *node);

#endif
