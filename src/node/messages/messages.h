/* Reliable messages between members; selkie/messages.h is the public interface.
 *
 * outbox.h sends and retransmits, congestion.h has the congestion control, inbox.h receives and does the flow control,
 * and routes.h handles messages for the owners of keys.
 *
 * A *frame* is a message, request or response with its header. A *delivery* is one message on its way to one receiver.
 * `among` is a filter by tag or service. Messages to owners and to all are *early* if they are sent while this node is
 * joining: they wait, because their receivers are not known yet. A member is *stalled* if it has published that its
 * program has stopped reading messages. */
#ifndef SELKIE_NODE_MESSAGES_MESSAGES_H
#define SELKIE_NODE_MESSAGES_MESSAGES_H

#include "node/messages/delivery.h"

/* Sets the limits from validated options. */
void messages_init(selkie_node *node, const struct selkie_node_options *options);

/* See selkie_node_send, selkie_node_send_to_owner and selkie_node_send_to_all. */
int messages_send(selkie_node *node, const struct selkie_inet *to, const struct selkie_node_message *given);
int messages_send_to_owner(selkie_node *node, const void *key, size_t key_size, const char *among,
                           const struct selkie_node_message *given);
int messages_send_to_all(selkie_node *node, const char *among, const struct selkie_node_message *given);

/* Checks a message of the program, whose name and payload may take `capacity` bytes, and fills in *copy. Returns 0,
 * INVALID, MESSAGE_TOO_LARGE, REVOKED or LEAVING. */
int messages_validate(const selkie_node *node, const struct selkie_node_message *given, size_t capacity,
                      struct selkie_node_message *copy);

/* Queues a frame in the channel of messages to this address, and takes a reference. Errors as for selkie_node_send. */
int messages_send_frame(selkie_node *node, const struct selkie_inet *to, struct message *message);

/* Handles a notification of the engine. */
void messages_notify(selkie_node *node, const struct selkie_notification *notification);

/* Timer: retransmissions and pacing. */
void messages_run(selkie_node *node);

/* This node starts to leave: hands the messages that it sent to its own keys over to their next owners. */
void messages_hand_over(selkie_node *node);

/* See selkie_node_set_available. */
int messages_set_available(selkie_node *node, bool is_available);

/* See selkie_node_set_accepts_messages. */
int messages_set_accepting(selkie_node *node, bool accepts);

/* Returns true if the member, which may be this node, says that its program will not handle what it has received. */
bool messages_are_stuck_at(const selkie_node *node, const struct selkie_inet *address);

/* This node has joined, or is alone: sends the messages that have waited for that. */
void messages_joined(selkie_node *node);

/* Returns true while messages for other members or for owners are neither handled nor lost. */
bool messages_are_in_flight(const selkie_node *node);

/* Counts those messages, once for each receiver. */
uint64_t messages_count_pending(const selkie_node *node);

/* Reroutes the messages that earlier owners did not handle. Call it before the host learns of an owner's failure, so
 * that messages which the host sends in response come later. */
void messages_reroute(selkie_node *node);

/* Delivers one received or lost message to the host. Returns false if there is none. */
bool messages_deliver(selkie_node *node);

void messages_free(selkie_node *node);

#endif
