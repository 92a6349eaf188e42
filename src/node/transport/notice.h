/* A *notice* is a Gossip packet of the engine with a single update, usually that a member is Down. The engine's
 * TurnUndead packet also counts as a notice: it says that its receiver is Down.
 *
 * A member that considers us Down replies to our packets with a notice. Members that leave at the same time send each
 * other notices of their own leave; otherwise each would wait for the other's confirmation. */
#ifndef SELKIE_NODE_TRANSPORT_NOTICE_H
#define SELKIE_NODE_TRANSPORT_NOTICE_H

#include "selkie/node.h"

struct notice {
    struct selkie_inet source;
    struct selkie_inet about; /* the member that is Down; zero: it is other gossip */
};

/* Reads a payload of the engine. Returns false if it is neither Gossip nor TurnUndead. */
bool notice_read(struct notice *notice, const void *payload, size_t size);

/* Sends one update to a member. The update may be about the receiver. */
void notice_send(selkie_node *node, const struct selkie_inet *to, const struct selkie_member *member);

/* Returns an irrefutable update that says that a member has left. */
struct selkie_member notice_left_update(const struct selkie_inet *who);

/* Sends that update. `who` may be this node. */
void notice_send_left(selkie_node *node, const struct selkie_inet *to, const struct selkie_inet *who);

#endif
