/* What becomes of a delivery that enters or leaves an outbox, and the counters of that. */
#ifndef SELKIE_NODE_MESSAGES_OUTCOME_H
#define SELKIE_NODE_MESSAGES_OUTCOME_H

#include "node/messages/delivery.h"

/* Append a delivery to the queue of an outbox, and remove the first. */
void outcome_enqueue(selkie_node *node, struct delivery_queue *queue, struct delivery *delivery);
struct delivery *outcome_dequeue(selkie_node *node, struct delivery_queue *queue);

/* The following take ownership of the delivery. */

void outcome_handled(selkie_node *node, struct delivery *delivery);

/* The receiver has not confirmed it, and the outbox gives up. */
void outcome_lost(selkie_node *node, struct delivery *delivery, int why, bool may_have_arrived);

/* Like outcome_lost, but a message for an owner goes back to its route. */
void outcome_returned(selkie_node *node, struct delivery *delivery, int why, bool may_have_arrived);

/* Queues a message for host.lost. */
void outcome_report(selkie_node *node, struct delivery *delivery, int why);

#endif
