/* Leaving: the node hands the messages for its own keys over to their next owners. Then it repeats the engine's farewell
 * until others show that they know of it. */
#ifndef SELKIE_NODE_JOIN_LEAVE_H
#define SELKIE_NODE_JOIN_LEAVE_H

#include "node/transport/notice.h"

enum { LEAVE_WITNESSES = 3 };

struct leave {
    bool delays_farewell; /* for want of memory, or for the handover: only a member learns when a next owner fails */
    bool told;            /* host.left has been called */
    bool heard;
    bool others_leave;    /* some of them told us so */
    uint64_t answered_at; /* when gossip came last */
    uint32_t repeats;
    uint32_t witness_count;
    struct selkie_inet witnesses[LEAVE_WITNESSES]; /* members that know */
};

/* See selkie_node_leave. */
int leave_start(selkie_node *node, uint64_t timeout_us);

/* The deadlines. */
void leave_repeat(selkie_node *node);
void leave_give_up(selkie_node *node);

/* Gossip came while we leave. */
void leave_receive(selkie_node *node, const struct notice *notice);

/* Calls host.left if it is time. Returns false if it is not. */
bool leave_deliver(selkie_node *node);

/* Declares that the member with this identity left, which nobody can refute. `spread`: also tell others. Returns an
 * error of the engine. */
int leave_declare(selkie_node *node, const struct selkie_inet *identity, bool spread);

/* See selkie_node_force_leave: an operator knows that the machine of this member is gone for good. */
int leave_force(selkie_node *node, const struct selkie_inet *address);

#endif
