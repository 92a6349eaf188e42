/* The invariants of messages. A message is identified by its field `number`, which counts up across the cluster.
 *
 *   message-intact       What arrives was accepted by a sender, for this receiver, and is unchanged.
 *   message-once         No process gets a message twice.
 *   message-order        A process gets the messages of a sender in order. Only a message for an owner may be
 *                        overtaken, because it waits when the owner changes.
 *   message-key-order    A process gets the messages of a sender for one key in order, and gets none while the one
 *                        before it is still pending at another owner.
 *   message-owner-limit  At most max_deliveries processes get a message for the owner of a key, each with another
 *                        value of `redeliveries`.
 *   message-accounted    While a sender lives, each of its messages is handled, or host.lost reports it.
 *   message-rejected     REJECTED is reported only for a message that this receiver rejected. A rejected message does
 *                        not count as handled in message-accounted.
 *   message-timeout      If the direct path is cut, a message is reported after message_timeout_us.
 *   message-no-false-timeout  No TIMEOUT is reported for a receiver that is only slow.
 *   message-counters     In the end, messages_sent is messages_handled plus messages_lost.
 *   message-calm         In a settled cluster no message is lost. */
#ifndef NODE_SWARM_CHECK_MESSAGES_H
#define NODE_SWARM_CHECK_MESSAGES_H

#include "basics.h"

enum message_kind { MESSAGE_DIRECT, MESSAGE_TO_OWNER, MESSAGE_TO_ALL, MESSAGE_KIND_COUNT };

struct message {
    /* Chosen by the workload. */
    enum message_kind kind;
    uint32_t size;
    unsigned address; /* MESSAGE_DIRECT */
    uint32_t key;     /* MESSAGE_TO_OWNER */
    bool is_poison;

    struct process *sender;
    uint32_t previous_for_key; /* the sender's last accepted message for the same key */
    bool is_refused;           /* the call returned an error */
    uint64_t outstanding;      /* the set of addresses for which it is neither handled nor reported as lost */
    uint64_t receivers;        /* the set of processes that got it */
    uint64_t rejected_at;      /* the set of the addresses of the processes that rejected it */
    bool waits_for_join;       /* MESSAGE_TO_ALL: its receivers are not chosen yet */
    uint64_t deliveries;       /* the set of the values of `redeliveries` that they saw */
};

/* What one process has received and sent. */
struct message_view {
    uint32_t latest[PROCESSES_MAX]; /* the highest number from each sender */
    uint32_t latest_for_key[PROCESSES_MAX][KEY_COUNT];
    uint32_t sent_for_key[KEY_COUNT];
    uint32_t last_before_move; /* the number of the cluster's last message when the process moved */
    uint64_t destinations;     /* the set of addresses for which it may have queued messages */
    bool has_sent_directly;    /* to an address, which may have released the messages that waited for the join */
    bool has_used_requests;
};

struct message_history {
    struct message *items; /* number n is at index n - 1 */
    size_t count, capacity;
    size_t accounted; /* the messages before this index need no further check */
    uint64_t bytes;
    uint32_t largest_size;
};

/* The pointer is valid until the next message is sent. Returns NULL for a number that was never used. */
struct message *messages_find(const struct world *world, uint32_t number);

/* Surround a call that sends, because a message to the sender itself arrives during the call. Returns the number. */
uint32_t messages_before_send(struct process *sender, struct message message);
void messages_after_send(struct process *sender, uint32_t number, int error);

void messages_on_move(struct process *process);
void messages_on_state(struct process *process, enum selkie_node_state state);

/* Returns false if the message is not one that was sent. */
bool messages_on_message(struct process *receiver, const struct selkie_node_message *message);
void messages_on_handled(struct process *receiver, uint32_t number);
void messages_on_rejected(struct process *receiver, uint32_t number);
void messages_on_lost(struct process *sender, unsigned address, int why, const struct selkie_node_message *message);

void messages_check_settled(struct world *world);

#endif
