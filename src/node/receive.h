/* Input from the network: decrypts a datagram, rejects replays, and dispatches the payload by the table in
 * transport/payloads.h. */
#ifndef SELKIE_NODE_RECEIVE_H
#define SELKIE_NODE_RECEIVE_H

#include "selkie/node.h"

void receive_datagram(selkie_node *node, const struct selkie_inet *from, const void *bytes, size_t size);

/* Handles an ICMP error: the machine at this address has refused a datagram. */
void receive_refusal(selkie_node *node, const struct selkie_inet *address);

#endif
