/* The channels that carry the links of the key-value store. They have their own queues, so they work without
 * host.message and never wait for the program. The store limits what it queues.
 *
 * A *frame* is one message in such a channel. The store chooses the number in its header. */
#ifndef SELKIE_NODE_MESSAGES_LINK_CHANNEL_H
#define SELKIE_NODE_MESSAGES_LINK_CHANNEL_H

#include "node/messages/intake.h"

/* Queues a frame with this number. Returns false if out of memory. */
bool link_channel_send(selkie_node *node, const struct selkie_member *member, uint32_t number, const void *bytes,
                       size_t size);

/* Returns the frames that the member has not handled yet. */
struct delivery_queue link_channel_pending(const selkie_node *node, const struct selkie_member *member);

/* Gives up on the frames that the member has not handled yet. The next frame starts a new channel. */
void link_channel_reset(selkie_node *node, const struct selkie_member *member);

/* Takes the next frame that a channel has given up on, and stores its receiver and number. Returns false if there is
 * none. */
bool link_channel_next_dropped(selkie_node *node, struct selkie_inet *to, uint32_t *number);

/* Returns the next frame that has arrived, and sets *body to its contents. Returns NULL if there is none. Pass the
 * frame to inbox_finish afterwards. */
struct received *link_channel_next_received(selkie_node *node, struct selkie_reader *body);

#endif
