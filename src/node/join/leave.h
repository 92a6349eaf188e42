/* Graceful leave. The node first lets other members take over the message keys that it owns, gives up its leadership,
 * and finishes the work that is in flight. Then it *announces* the leave: it gossips the engine's leave update, and
 * repeats that until other members, the *witnesses*, confirm it.
 *
 * A *notice* is a gossip packet about one member (transport/notice.h). A *forced* leave is one that an operator
 * declares for another member. */
#ifndef SELKIE_NODE_JOIN_LEAVE_H
#define SELKIE_NODE_JOIN_LEAVE_H

#include "base/list.h"
#include "node/transport/notice.h"

enum { LEAVE_WITNESSES = 3 };

struct leave {
    bool delays_announcement; /* the leave has begun, but is not announced yet */
    bool is_delivered;        /* host.left has been called */
    bool confirmed;
    bool has_recent_event;       /* an event of ours was in flight when the leave began */
    bool are_others_leaving;     /* other members have announced their own leave */
    uint64_t gossip_received_at; /* when gossip last arrived */
    uint64_t lost_before;        /* messages.lost_count when the leave began */
    uint32_t repeats;
    uint32_t witness_count;
    struct selkie_inet witnesses[LEAVE_WITNESSES]; /* members that have confirmed */
    struct list forced;                            /* force-leaves of which some members have yet to be notified */
};

/* Returns true if the leave has ended, and the event that was in flight at its start has probably reached nobody. */
bool leave_has_lost_event(const selkie_node *node);

/* See selkie_node_leave. */
int leave_start(selkie_node *node, uint64_t timeout_us);

/* Handles DEADLINE_LEAVE_ANNOUNCE: announces the leave, or repeats the announcement. */
void leave_announce_or_repeat(selkie_node *node);

/* Handles DEADLINE_LEAVE_TIMEOUT: ends the leave, even if it is not confirmed. */
void leave_time_out(selkie_node *node);

/* Handles gossip that arrives while we leave. */
void leave_receive(selkie_node *node, const struct notice *notice);

/* Announces a delayed leave, or calls host.left. Returns false if neither is due. */
bool leave_deliver(selkie_node *node);

/* Irrefutably marks the member with this identity as left. `spread`: also gossip that. Returns an error of the
 * engine. */
int leave_declare(selkie_node *node, const struct selkie_inet *identity, bool spread);

/* Marks a member as left, whatever its state, and notifies all members. Returns 0 or NO_MEMORY. */
int leave_declare_to_all(selkie_node *node, struct selkie_inet identity);

/* See selkie_node_force_leave: an operator knows that the machine of this member is gone for good. */
int leave_force(selkie_node *node, const struct selkie_inet *address);

/* Handles DEADLINE_FORCED_NOTICES. */
void leave_send_forced_notices(selkie_node *node);

void leave_free(selkie_node *node);

#endif
