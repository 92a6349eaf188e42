/* Whether a member wants to own keys at present. It says so in a section of its data (P37.6). */
#ifndef SELKIE_NODE_MESSAGES_AVAILABILITY_H
#define SELKIE_NODE_MESSAGES_AVAILABILITY_H

#include "selkie/node.h"

/* The values are those of the section's first byte. */
enum availability {
    AVAILABLE,
    AVAILABILITY_STALLED, /* its program does not read, so the next owners take over what it has got */
    AVAILABILITY_LEAVING  /* it finishes what it has got */
};

/* The address may be that of this node. A member whose data is not known is available. */
enum availability availability_of(const selkie_node *node, const struct selkie_inet *address);

/* Returns 0, TOO_LARGE or NO_MEMORY. */
int availability_publish(selkie_node *node, enum availability availability);

#endif
