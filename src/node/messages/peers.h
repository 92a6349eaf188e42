/* What a node keeps for messages: outboxes for receivers, inboxes for senders, and what the host is to be told. */
#ifndef SELKIE_NODE_MESSAGES_PEERS_H
#define SELKIE_NODE_MESSAGES_PEERS_H

#include "node/messages/route_table.h"
#include "node/messages/wire.h"

struct messages {
    struct peer { /* by slot of the engine */
        struct outbox *outboxes[CHANNEL_KINDS];
        struct inbox *inboxes[CHANNEL_KINDS];
        bool is_leaving; /* at the same time as this node, so it gets no more messages for owners */
    } * peers;
    uint32_t room;

    /* To others: outbox.h. */
    struct outbox *outboxes, *outboxes_end; /* a list. Those that were served last are at its end */
    size_t outgoing_max;                    /* bytes that wait for one receiver */
    size_t answer_bytes;                    /* that wait for all askers together */
    uint64_t timeout_us;                    /* of a stalled channel */
    uint32_t epoch;                         /* of the latest channel; 0: there was none */
    struct delivery_queue lost;             /* until the host is told */
    uint64_t turn_began;                    /* when parts were sent last, and how many more may be sent with them */
    uint32_t turn_left;

    /* To the owners of keys: routes.h. */
    struct routes routes;
    uint8_t deliveries_max; /* owners that one message is offered to */

    /* From others: inbox.h and intake.h. */
    struct delivery_queue own;         /* messages to this node itself, until the intake has capacity */
    struct inbox *reporting;           /* a list: senders that wait for a report */
    struct intake {                    /* of all senders together */
        struct received *first, *last; /* messages that were not handled */
        struct received *untold;       /* the first of them that the host does not know */
        size_t bytes, early;           /* of messages; of parts that came before their turn */
        bool is_short;                 /* something could not be taken in, and has to go on later */
        uint64_t reclaimed_at;         /* when the memory of failed senders was last looked at */
    } intakes[CHANNEL_KINDS];
    uint64_t last_id;                 /* of a message */
    size_t incoming_max;              /* bytes, of each intake */
    size_t scratch_size;              /* of the host, which is cleared before the node is freed */
    bool has_received;                /* a channel of messages was opened to this node, */
    uint64_t first_generation;        /* and this was the node's generation then */
    uint64_t round;                   /* the number of the present 100 ms */
    uint32_t senders, senders_before; /* how many sent parts in it, and in the one before */
};

/* Returns NULL if nothing is kept for this member. */
struct peer *peers_find(const selkie_node *node, uint32_t slot);

/* The same, but makes a place. Returns NULL if there is no memory. */
struct peer *peers_at(selkie_node *node, uint32_t slot);

/* Returns true if the program of a member takes messages, or if the data that would say so is still on its way. */
bool peers_take_messages(const selkie_node *node, const struct selkie_inet *address);

#endif
