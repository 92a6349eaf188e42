/* Messages to one member: they wait here until it has handled them, and are sent in parts, again if necessary.
 *
 *     WAITING --its data arrives--> OPEN --an unknown process resets the channel--> REFUSED
 *        ^                           |                                                |
 *        |                           | the member resets it                           | the member has not restarted
 *        +------- new channel -------+------------------------------------------------+
 *
 * In each state the outbox is closed when the member fails or restarts, and is CLOSING when the member has left. It is
 * also closed when the channel stalls for too long, or is idle. */
#ifndef SELKIE_NODE_MESSAGES_OUTBOX_H
#define SELKIE_NODE_MESSAGES_OUTBOX_H

#include "node/messages/congestion.h"
#include "node/messages/peers.h"
#include "node/messages/stall.h"

enum outbox_state {
    OUTBOX_WAITING, /* for the member's data, which says whether it takes messages */
    OUTBOX_OPEN,
    OUTBOX_REFUSED, /* sends nothing, and waits for the update that the member has restarted */
    OUTBOX_CLOSING  /* sends nothing, and waits for late acks */
};

struct outbox {
    struct outbox *next;
    uint32_t slot;
    enum channel_kind kind;
    struct selkie_inet to;
    uint64_t channel;
    enum outbox_state state;
    struct delivery_queue queue; /* what was not handled */
    struct delivery *missed;     /* the first message to all that did not fit */
    uint64_t missed_after;       /* the host is told of that when `handled` has reached this */

    /* What was not sent yet begins here. */
    struct delivery *unsent;
    uint32_t unsent_from; /* in its frame */

    struct part *parts; /* sent, but `arrived` is lower: by number % room, a power of two */
    uint32_t room;
    uint64_t arrived, sent; /* numbers: all parts up to the first came, the second was sent last */
    uint32_t hash_sent;     /* of the channel up to there */
    uint64_t handled;       /* messages */
    uint32_t on_way, lost;  /* how many parts */
    uint32_t allowed;       /* by the receiver, after `arrived` */

    struct pace pace;
    uint64_t latest;    /* when the latest part was sent that came */
    uint64_t lost_at;   /* when the next part counts as lost, because later ones came; NEVER: none */
    uint64_t active_at; /* when something was sent last */
    bool was_full;      /* the window held parts back */

    struct stall stall;
    uint64_t closes_at; /* when REFUSED or CLOSING ends */
};

/* Returns the outbox for a member, or makes it. Returns NULL if there is no memory. */
struct outbox *outbox_for(selkie_node *node, const struct selkie_member *member, enum channel_kind kind);

/* Returns true if a message with this message_cost is within the limits. */
bool outbox_has_capacity(const selkie_node *node, const struct outbox *outbox, size_t cost);

/* Adds a message, and a reference to it, and sends as much as may be sent now. Returns 0, BUSY or NO_MEMORY. */
int outbox_add(selkie_node *node, struct outbox *outbox, struct message *message);

/* The same regardless of the limits. The outbox takes the delivery. */
void outbox_push(selkie_node *node, struct outbox *outbox, struct delivery *delivery);

/* Takes the delivery of a message to all. If it does not fit, the member misses this and the following messages to all
 * until it has handled its backlog, and then the host is told. */
void outbox_offer(selkie_node *node, struct outbox *outbox, struct delivery *delivery);

/* Frees an outbox. Its messages for owners go back to their routes, and the others are lost. */
void outbox_close(selkie_node *node, struct outbox *outbox, int why);

/* The member left. It may still confirm what it handled before. */
void outbox_close_soon(selkie_node *node, struct outbox *outbox);

/* Begins new channels to all members. The messages that were in flight are lost. */
void outbox_reset_all(selkie_node *node);

/* A payload with a report came. */
void outbox_receive_ack(selkie_node *node, const unsigned char *payload, size_t size);

/* The deadline. */
void outbox_run_all(selkie_node *node);

void outbox_free_all(selkie_node *node);

#endif
