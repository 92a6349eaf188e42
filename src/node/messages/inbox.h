/* Messages from one member: parts are put in order, messages made of them, and kept until the host has handled them.
 *
 * A sender can begin a message only while there is room, and then it can always finish it. So what waits is bounded, and
 * no two senders can block each other. Memory is taken as the bytes arrive. */
#ifndef SELKIE_NODE_MESSAGES_INBOX_H
#define SELKIE_NODE_MESSAGES_INBOX_H

#include "node/messages/intake.h"

#define RECLAIM_EVERY SELKIE_S(1) /* more frequent calls of inbox_reclaim do nothing */

/* A payload with a part came. */
void inbox_receive(selkie_node *node, const unsigned char *payload, size_t size);

/* The host has handled a message or an answer. */
void inbox_confirm(selkie_node *node, enum channel_kind kind, uint64_t id);

/* The deadline: tell senders what came. `at_once`: also those that could wait, because this node leaves. */
void inbox_ack_all(selkie_node *node, bool at_once);

/* Frees what failed senders have left unfinished, if that memory is needed. */
void inbox_reclaim(selkie_node *node, enum channel_kind kind);

/* The engine has forgotten this member. */
void inbox_forget(selkie_node *node, uint32_t slot);

void inbox_free_all(selkie_node *node);

#endif
