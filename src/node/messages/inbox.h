/* The receiving side of a channel: reorders segments, reassembles messages, sends acks and does the flow control.
 * Messages stay here until the host has handled them.
 *
 * A sender can start a message only while the intake has capacity, and can then always finish it. So memory is bounded,
 * and two senders cannot deadlock. Memory is allocated as the bytes arrive.
 *
 * The *intake* is the queue of received messages. All inboxes of one kind of channel share it and its memory limit. A
 * message is *unfinished* while only a part of it has arrived. Segments are *buffered* while they are out of order or
 * wait for memory. Each segment carries in `before` the hash of the channel's earlier bytes. `up_to` is the number of
 * the last segment that was processed in order. A channel is *blocked* while it waits for memory. An inbox whose
 * `channel` is 0 has no open channel. A sender's *generation* rises when it restarts or renews its identity.
 *
 * An ack counts the handled messages, and has a bit for each of the last 64 that says whether the host rejected it. The
 * sender answers a rejection with a *receipt*, a segment with the number 0, so that we can clear that bit. */
#ifndef SELKIE_NODE_MESSAGES_INBOX_H
#define SELKIE_NODE_MESSAGES_INBOX_H

#include "node/messages/intake.h"

#define RECLAIM_EVERY SELKIE_S(1) /* more frequent calls of inbox_reclaim do nothing */

/* Handles a segment: see transport/payloads.h. */
void inbox_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);

/* See selkie_node_confirm and selkie_node_reject. */
void inbox_confirm(selkie_node *node, uint64_t id, bool is_rejected);

/* Marks a delivered frame of any kind as handled, so that an ack will confirm it. This may free the frame. */
void inbox_finish(selkie_node *node, struct received *received);

/* Lets blocked senders continue if there is memory again. */
void inbox_resume(selkie_node *node, enum channel_kind kind);

/* Timer: sends the delayed acks that are due. `at_once`: send all of them, because this node is leaving. */
void inbox_ack_all(selkie_node *node, bool at_once);

/* While memory is short: closes the channels of senders that seem to have gone, to free their unfinished messages. */
void inbox_reclaim(selkie_node *node, enum channel_kind kind);

/* Drops what revoked members have sent, unless the host has already seen it. */
void inbox_review(selkie_node *node);

/* The engine has forgotten this member. */
void inbox_forget(selkie_node *node, uint32_t slot);

void inbox_free_all(selkie_node *node);

#endif
