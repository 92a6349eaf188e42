/* Messages for the owners of keys: which owner gets them, and in which order.
 *
 * A key has a route while this node has unhandled messages for it. All of them that are in flight are at one owner.
 * When the key belongs to another member, later messages are held until the earlier ones are handled, lost, or have
 * gone to the new owner first:
 *
 *     send --+--> in flight --------------------------> handled
 *            |     ^  ^  |
 *            v     |  |  | its channel closes
 *           held --+  |  v
 *                     returned -----------------------> lost
 *
 * Each message remembers the owners that may have received it. It never goes to one of them again, and their number is
 * limited, so that a message that crashes its handler does not crash the whole cluster. */
#ifndef SELKIE_NODE_MESSAGES_ROUTES_H
#define SELKIE_NODE_MESSAGES_ROUTES_H

#include "node/messages/route_table.h"

/* Sends a message to the owner of its key, or holds it. Returns 0, NO_OWNER, BUSY or NO_MEMORY. */
int routes_send(selkie_node *node, struct message *message);

/* Like routes_send, for a message that was accepted earlier: it ignores the limits, and is never BUSY. */
int routes_send_accepted(selkie_node *node, struct message *message);

/* Passes returned and held messages to their current owners. Must not be called inside a callback of the engine,
 * because the members may be changing then. */
void routes_run(selkie_node *node);

/* Requests use the following, too. */

/* Returns true if the process with the identity `owner` may already have received the message. */
bool routes_is_earlier_owner(const selkie_node *node, struct message *message, const struct selkie_inet *owner);

/* Writes what the next receiver has to know about earlier owners into the frame. `member` is NULL for this node. */
void routes_mark_frame(const selkie_node *node, struct message *message, const struct selkie_member *member);

#endif
