/* The last step of all transports. */
#ifndef SELKIE_NODE_TRANSPORT_OUTPUT_H
#define SELKIE_NODE_TRANSPORT_OUTPUT_H

#include "selkie/node.h"

/* Counts a datagram, passes it to the host, and logs a failure. */
void output_send(selkie_node *node, const struct selkie_inet *to, const void *datagram, size_t size);

#endif
