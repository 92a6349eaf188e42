/* Flow control: what a receiver allows its senders. Two resources are scarce.
 *
 * - Memory for messages that the program has not handled limits the *window*: the segments after the cumulative ack.
 * - The socket's receive buffer limits the *share*: the segments that may arrive while this process waits for the CPU.
 *   More would crowd out the acks of the engine's probes. The sender knows the RTT, and turns its share into a limit
 *   for its bursts and its rate (congestion.h). */
#ifndef SELKIE_NODE_MESSAGES_RECEIVE_WINDOW_H
#define SELKIE_NODE_MESSAGES_RECEIVE_WINDOW_H

#include "node/messages/wire.h"

/* A segment has arrived. *round belongs to its channel, and makes sure that each sender counts once. */
void receive_window_count_sender(selkie_node *node, uint64_t *round);

/* Returns the window of a channel. `is_in_message`: it has begun a message, which it must be able to finish. */
uint16_t receive_window_size(const selkie_node *node, enum channel_kind kind, bool is_in_message);

/* Returns the share of each active sender. */
uint8_t receive_window_share(const selkie_node *node);

#endif
