/* The sending side of a channel. Messages stay here until the receiver has handled them. The outbox cuts them into
 * segments, and retransmits those that flight.h finds lost. congestion.h decides how many may be in flight.
 *
 *     WAITING --its data arrives--> OPEN --an unknown process resets the channel--> REFUSED
 *        ^                           |                                                |
 *        |                           | the member resets it                           | the member has not restarted
 *        +------- new channel -------+------------------------------------------------+
 *
 * In each state the outbox is closed when the member fails or restarts, and is CLOSING when the member has left. It is
 * also closed when the channel stalls for too long, or is idle.
 *
 * A *delivery* is a queued message, and its *frame* is its bytes in the channel. The *flight* is the table of the
 * segments that await an ack. A *probe* is an empty segment that asks for an ack. A channel *stalls* while its messages
 * wait without progress. A *broadcast* is a message to all. `missed` is the first broadcast that did not fit into the
 * queue. Its loss is reported to the host once the messages that were queued before it are handled. The *throttle*
 * limits the rate of all channels together (pacer.h). */
#ifndef SELKIE_NODE_MESSAGES_OUTBOX_H
#define SELKIE_NODE_MESSAGES_OUTBOX_H

#include "node/messages/flight.h"
#include "node/messages/peers.h"
#include "node/messages/stall.h"

enum outbox_state {
    OUTBOX_WAITING, /* for the member's data, which says whether it accepts messages */
    OUTBOX_OPEN,
    OUTBOX_REFUSED, /* sends nothing, and waits for the update that the member has restarted */
    OUTBOX_CLOSING  /* sends nothing, and waits for late acks */
};

struct outbox {
    struct list_link link;
    uint32_t slot;
    enum channel_kind kind;
    struct selkie_inet to;
    uint64_t channel;
    enum outbox_state state;
    struct delivery_queue queue;     /* messages that the receiver has not handled */
    struct delivery *missed;         /* the first broadcast that did not fit */
    uint64_t messages_before_missed; /* `missed` is reported when `handled` reaches this number */

    /* The first byte that has not been sent. */
    struct delivery *unsent;
    uint32_t unsent_from; /* offset in its frame */

    struct flight flight;
    uint32_t hash_sent;   /* hash of the channel up to `flight.sent` */
    uint64_t handled;     /* messages that the receiver has handled */
    uint32_t peer_window; /* segments that the receiver allows after `flight.acked` */

    struct congestion congestion;
    uint64_t active_at;   /* time of the last transmission */
    bool is_cwnd_limited; /* segments wait, and most of the congestion window is in use */

    struct stall stall;
    uint64_t closes_at; /* when REFUSED or CLOSING ends */
};

/* Returns the outbox for a member, creating it if necessary. Returns NULL if out of memory. */
struct outbox *outbox_for(selkie_node *node, const struct selkie_member *member, enum channel_kind kind);

/* Returns true if a message with this message_cost is within the limits. */
bool outbox_has_capacity(const selkie_node *node, const struct outbox *outbox, size_t cost);

/* Queues a message, takes a reference to it, and sends what the windows allow. Returns 0, BUSY or NO_MEMORY. */
int outbox_add(selkie_node *node, struct outbox *outbox, struct message *message);

/* Like outbox_add, but ignores the limits, and takes ownership of the delivery. */
void outbox_push(selkie_node *node, struct outbox *outbox, struct delivery *delivery);

/* Takes ownership of the delivery of a broadcast, and queues it. If it does not fit, the member misses this broadcast
 * and all later ones until it has handled its backlog. Then the host gets one report for all of them. */
void outbox_push_or_miss(selkie_node *node, struct outbox *outbox, struct delivery *delivery);

/* Frees an outbox. Its messages for owners go back to their routes, and the others are lost. */
void outbox_close(selkie_node *node, struct outbox *outbox, int why);

/* The member has left. Waits briefly for its last acks, and then closes the outbox. */
void outbox_close_soon(selkie_node *node, struct outbox *outbox);

/* Closes the idle channels, after our trusted authorities or revocations have changed. A member that is now excluded
 * may have posed as this node, and so made receivers close our channels. The next message in such a channel would be
 * lost, whereas a new channel works. */
void outbox_review(selkie_node *node);

/* Starts new channels to all members after a change of our address, and loses the messages in flight. A receiver would
 * treat the same channel from the new address as a new channel, and deliver its messages twice. */
void outbox_reset_all(selkie_node *node);

/* Handles an ack or a reset: see transport/payloads.h. */
void outbox_receive_ack(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);

/* Timer: loss detection, probe timeouts, pacing and closing. */
void outbox_run_all(selkie_node *node);

void outbox_free_all(selkie_node *node);

#endif
