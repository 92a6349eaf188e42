/* A node's state for messages: an outbox per receiver, an inbox per sender, and the queues for the host. */
#ifndef SELKIE_NODE_MESSAGES_PEERS_H
#define SELKIE_NODE_MESSAGES_PEERS_H

#include "selkie/node.h"

#include "node/messages/pacer.h"
#include "node/messages/route_table.h"
#include "node/messages/wire.h"

/* A part of each member's row. */
struct peer {
    struct outbox *outboxes[CHANNEL_KINDS];
    struct inbox *inboxes[CHANNEL_KINDS];
    bool is_leaving;    /* at the same time as this node, so it gets no more messages for owners */
    bool is_notice_due; /* requests/notices.h */
};

struct messages {
    /* Outgoing: outbox.h. */
    struct list outboxes;                /* least recently served first */
    size_t outgoing_max;                 /* bytes queued for one receiver */
    size_t answer_bytes;                 /* bytes of answers queued for all askers together */
    uint64_t timeout_us;                 /* of a stalled channel */
    uint32_t epoch;                      /* of the latest channel; 0: none yet */
    struct delivery_queue lost;          /* until the host is notified */
    struct delivery_queue given_up;      /* frames of requests/ that left an outbox unconfirmed */
    struct delivery_queue dropped_links; /* the same for frames of links: link_channel.h */
    bool has_link_progress;              /* a frame of a link was handled */
    size_t queued[FRAME_LINK + 1];       /* frames in all outboxes, by kind */
    uint64_t lost_count;                 /* messages, requests and responses: selkie_node_undelivered */
    struct delivery_queue early;         /* messages to owners and to all, until this node has joined */
    struct pacer pacer;

    /* To the owners of keys: routes.h. */
    struct routes routes;
    bool is_takeover_due;   /* the keys of a stalled member may have another owner now */
    uint8_t deliveries_max; /* maximum number of owners that receive one message */

    /* What the host knows about owners: owners.h. */
    uint64_t view_digest, owners_hash;
    bool are_owners_reported;

    /* Incoming: inbox.h and intake.h. */
    struct delivery_queue own;        /* messages to this node itself, until the intake has capacity */
    uint32_t own_in_call;             /* how many of them have entered the intake in the current public call */
    struct list delayed_acks;         /* the inboxes with a delayed ack */
    struct intake {                   /* shared by all senders */
        struct list received;         /* messages that the host has not handled */
        struct received *undelivered; /* the first of them that the host has not seen */
        size_t bytes, buffered_bytes; /* memory of messages, and of out-of-order segments */
        bool is_blocked;              /* input is waiting for memory, and must be resumed */
        uint64_t reclaimed_at;        /* when inbox_reclaim last ran */
    } intakes[CHANNEL_KINDS];
    uint64_t last_id;                 /* of a message */
    size_t incoming_max;              /* bytes per intake */
    size_t scratch_size;              /* copied from the host, which is cleared before the node is freed */
    bool host_confirms_messages;      /* copied for the same reason */
    bool has_received;                /* a channel of messages has been opened to this node */
    uint64_t first_generation;        /* of this node, when the first such channel was opened */
    uint64_t round;                   /* the number of the current 100 ms interval */
    uint32_t senders, senders_before; /* active senders in this interval, and in the previous interval */
};

/* Returns NULL if the slot has no row. */
struct peer *peers_find(const selkie_node *node, uint32_t slot);

/* Returns true if the member accepts messages, or if its member data has not arrived yet. The address may be our own.
 * Returns false for an unknown address. */
bool peers_take_messages(const selkie_node *node, const struct selkie_inet *address);

#endif
