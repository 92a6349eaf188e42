/* Messages to other members, and from them: selkie/messages.h has what programs see. */
#ifndef SELKIE_NODE_MESSAGES_MESSAGES_H
#define SELKIE_NODE_MESSAGES_MESSAGES_H

#include "selkie/node.h"

/* Takes the limits of valid options. */
void messages_init(selkie_node *node, const struct selkie_node_options *options);

/* See selkie_node_send, selkie_node_send_to_owner and selkie_node_send_to_all. */
int messages_send(selkie_node *node, const struct selkie_inet *to, const struct selkie_node_message *given);
int messages_send_to_owner(selkie_node *node, const void *key, size_t key_size, const char *among,
                           const struct selkie_node_message *given);
int messages_send_to_all(selkie_node *node, const struct selkie_node_message *given);

/* Handlers of payloads: see transport/payloads.h. */
void messages_receive_segment(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                              size_t size);
void messages_receive_ack(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);

/* The engine's notification. */
void messages_notify(selkie_node *node, const struct selkie_notification *notification);

/* The deadline: send what had to wait. */
void messages_run(selkie_node *node);

/* This node has another address, so its receivers take it for another sender. */
void messages_moved(selkie_node *node);

/* This node begins to leave: passes the messages that it sent to its own keys on to their next owners. */
void messages_hand_over(selkie_node *node);

/* Returns true while messages for owners are neither handled nor lost. */
bool messages_wait_for_owners(const selkie_node *node);

/* Sends on what earlier owners did not handle. This comes before the host learns of their failure, so that the messages
 * that it sends then come later. */
void messages_reroute(selkie_node *node);

/* Tells the host of a message that came or is lost. Returns false if there is none. */
bool messages_deliver(selkie_node *node);

void messages_free(selkie_node *node);

#endif
