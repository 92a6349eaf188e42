/* Gossip that says one thing: usually that a member is Down. TurnUndead says so about its receiver.
 *
 * A member that holds us for Down answers our packets so. Members that leave tell each other so that they leave:
 * otherwise each would wait for the others to know. */
#ifndef SELKIE_NODE_TRANSPORT_NOTICE_H
#define SELKIE_NODE_TRANSPORT_NOTICE_H

#include "selkie/node.h"

struct notice {
    struct selkie_inet source;
    struct selkie_inet about; /* who is Down; zero: it is other gossip */
};

/* Reads a payload of the engine. Returns false if it is neither Gossip nor TurnUndead. */
bool notice_read(struct notice *notice, const void *payload, size_t size);

/* Tells a member what this node believes about one, perhaps about itself. */
void notice_send(selkie_node *node, const struct selkie_inet *to, const struct selkie_member *member);

/* Returns an update that says that a member left, which nobody can refute. */
struct selkie_member notice_farewell_of(const struct selkie_inet *who);

/* Tells a member that another one left, or that we did. */
void notice_farewell(selkie_node *node, const struct selkie_inet *to, const struct selkie_inet *who);

#endif
