/* Keeps the history of all messages, and checks it; check_messages.h states the invariants. */
#include "check_messages.h"

#include <inttypes.h>
#include <string.h>

#include "world.h"

#define ANY_ADDRESS UINT64_MAX

/* For a slow clock, a timer that is checked once a second, and acks that were in flight. */
#define TIMEOUT_SLACK_US SELKIE_S(2)

static struct subjects about(uint32_t number) {
    return (struct subjects){number, 0};
}

struct message *messages_find(const struct world *world, uint32_t number) {
    return number >= 1 && number <= world->messages.count ? &world->messages.items[number - 1] : NULL;
}

/* ---- Timeouts ---- */

static bool was_healthy_since(const struct process *process, uint64_t since_us) {
    return process != NULL && process->node != NULL && process->started_us <= since_us &&
           process->paused_until_us <= since_us && process->machine->allocations_fail_until_us <= since_us;
}

/* action.number is the time at which the message was sent. */
static void check_timed_out(struct world *world, const struct action *action) {
    const struct message *message = messages_find(world, action->subject);
    if (!was_healthy_since(message->sender, action->number)) {
        return;
    }
    count_check(world, MESSAGE_TIMEOUT);
    if (message->outstanding != 0) {
        violate(world, MESSAGE_TIMEOUT, about(action->subject), "message %" PRIu32 " of %s still waits for %s",
                action->subject, message->sender->name, network_name(world, message->address));
    }
}

static void expect_timeout(struct world *world, const struct message *message, uint32_t number) {
    unsigned from = message->sender->machine->address;
    uint64_t deadline_us = world->now_us + world->plan->message_timeout_us + TIMEOUT_SLACK_US;
    if (network_is_silent_until(world, message->address, from, deadline_us)) {
        world_schedule(world, deadline_us,
                       (struct action){.run = check_timed_out, .subject = number, .number = world->now_us});
    }
}

static void check_timeout_has_cause(struct process *sender, unsigned address, uint32_t number) {
    struct world *world = sender->world;
    uint64_t period_us = world->plan->message_timeout_us + TIMEOUT_SLACK_US;
    uint64_t since_us = world->now_us > period_us ? world->now_us - period_us : 0;
    count_check(world, MESSAGE_NO_FALSE_TIMEOUT);
    if (was_healthy_since(sender, since_us) && was_healthy_since(network_process_at(world, address), since_us) &&
        network_was_reliable_since(world, sender->machine->address, address, since_us)) {
        violate(world, MESSAGE_NO_FALSE_TIMEOUT, about(number),
                "message %" PRIu32 " of %s times out, but %s is reachable", number, sender->name,
                network_name(world, address));
    }
}

/* ---- Sending ---- */

/* Returns the addresses of the other members that the sender considers live, and that take messages. */
static uint64_t live_receivers(const struct process *sender) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    uint64_t addresses = 0;
    while (selkie_node_next(sender->node, &cursor, &member)) {
        if (is_visitor(&member.address)) {
            continue;
        }
        unsigned address = network_address(&member.address);
        const struct machine *machine = sender->world->network.machine_at[address];
        if (!member.is_self && members_is_live(member.status) && machine->plan->role == ROLE_RECEIVER &&
            intruder_of_member(sender->world, &member) == NULL) {
            addresses |= bit(address);
        }
    }
    return addresses;
}

uint32_t messages_before_send(struct process *sender, struct message message) {
    struct message_history *history = &sender->world->messages;
    uint32_t number = (uint32_t)history->count + 1;
    message.sender = sender;
    if (message.kind == MESSAGE_DIRECT) {
        message.outstanding = bit(message.address);
        sender->messages.has_sent_directly = true;
        trace_about(sender, TOPIC_MESSAGES, number, "sends message %" PRIu32 " (%" PRIu32 " bytes) to %s", number,
                    message.size, network_name(sender->world, message.address));
    } else if (message.kind == MESSAGE_TO_OWNER) {
        message.outstanding = ANY_ADDRESS;
        message.previous_for_key = sender->messages.sent_for_key[message.key];
        sender->messages.sent_for_key[message.key] = number;
        trace_about(sender, TOPIC_MESSAGES, number, "sends message %" PRIu32 " (%" PRIu32 " bytes) for key %" PRIu32,
                    number, message.size, message.key);
    } else {
        message.waits_for_join = selkie_node_get_state(sender->node) == SELKIE_NODE_STATE_JOINING;
        message.outstanding = message.waits_for_join ? 0 : live_receivers(sender);
        trace_about(sender, TOPIC_MESSAGES, number, "sends message %" PRIu32 " (%" PRIu32 " bytes) to all", number,
                    message.size);
    }
    history->items = grow_array(history->items, history->count, &history->capacity, sizeof message);
    history->items[history->count++] = message;
    history->bytes += message.size;
    history->largest_size = message.size > history->largest_size ? message.size : history->largest_size;
    sender->messages.destinations |= message.waits_for_join ? ANY_ADDRESS : message.outstanding;
    return number;
}

void messages_after_send(struct process *sender, uint32_t number, int error) {
    struct world *world = sender->world;
    struct message *message = messages_find(world, number);
    if (world->phase == PHASE_CALM) {
        count_check(world, MESSAGE_CALM);
    }
    if (error == 0) {
        if (message->kind == MESSAGE_DIRECT) {
            expect_timeout(world, message, number);
        }
        return;
    }
    trace_about(sender, TOPIC_MESSAGES, number, "message %" PRIu32 " is refused: %s", number,
                selkie_node_error_name(error));
    message->is_refused = true;
    message->outstanding = 0;
    if (message->kind == MESSAGE_TO_OWNER && sender->messages.sent_for_key[message->key] == number) {
        sender->messages.sent_for_key[message->key] = message->previous_for_key;
    }
    if (message->receivers != 0) {
        violate(world, MESSAGE_INTACT, about(number), "message %" PRIu32 " arrived, but was refused", number);
    }
    if (error == SELKIE_NODE_E_BUSY) {
        count_situation(world, QUEUE_FULL);
    }
    if (error == SELKIE_NODE_E_BUSY && world->phase == PHASE_CALM) {
        violate(world, MESSAGE_CALM, about(number), "%s is still BUSY although nothing waits", sender->name);
    }
}

void messages_on_move(struct process *process) {
    process->messages.last_before_move = (uint32_t)process->world->messages.count;
}

void messages_on_state(struct process *process, enum selkie_node_state state) {
    struct message_history *history = &process->world->messages;
    trace(process->world, TOPIC_MEMBERS, process, "is %s", selkie_node_state_name(state));
    for (size_t i = 0; i < history->count && state != SELKIE_NODE_STATE_JOINING; i++) {
        struct message *message = &history->items[i];
        if (message->sender == process && message->waits_for_join) {
            bool is_sent_now = state == SELKIE_NODE_STATE_JOINED && !process->messages.has_sent_directly;
            message->waits_for_join = false;
            message->outstanding = is_sent_now && !message->is_refused ? live_receivers(process) : 0;
            history->accounted = i < history->accounted ? i : history->accounted;
        }
    }
}

/* ---- Receiving ---- */

/* A sender that changes its address is a new sender, so its earlier messages may arrive after later ones. */
static bool is_of_former_sender(const struct world *world, uint32_t number) {
    return number <= messages_find(world, number)->sender->messages.last_before_move;
}

static bool is_intact(const struct message *sent, const struct selkie_node_message *message) {
    return sent != NULL && !sent->is_refused && message->payload_size == sent->size &&
           memcmp(message->payload, payload_of(message->number), sent->size) == 0 &&
           ((const char *)message->payload)[sent->size] == '\0' &&
           message->is_for_all == (sent->kind == MESSAGE_TO_ALL) &&
           (sent->sender->addresses & bit(network_address(&message->sender))) != 0;
}

static void check_order(struct process *receiver, enum invariant invariant, uint32_t number, uint32_t latest) {
    count_check(receiver->world, invariant);
    if (number < latest && !is_of_former_sender(receiver->world, number)) {
        violate(receiver->world, invariant, (struct subjects){number, latest},
                "%s gets message %" PRIu32 " after message %" PRIu32, receiver->name, number, latest);
    }
}

static void check_sender_order(struct process *receiver, const struct message *sent, uint32_t number) {
    uint32_t *latest = &receiver->messages.latest[sent->sender->index];
    if (sent->kind != MESSAGE_TO_OWNER || receiver->world->phase == PHASE_CALM) {
        check_order(receiver, MESSAGE_ORDER, number, *latest);
    }
    *latest = number > *latest ? number : *latest;
}

static void check_key_order(struct process *receiver, const struct message *sent, uint32_t number) {
    uint32_t *latest = &receiver->messages.latest_for_key[sent->sender->index][sent->key];
    const struct message *previous = messages_find(receiver->world, sent->previous_for_key);
    check_order(receiver, MESSAGE_KEY_ORDER, number, *latest);
    *latest = number > *latest ? number : *latest;
    if (previous != NULL && previous->outstanding != 0 && (previous->receivers & bit(receiver->index)) == 0) {
        violate(receiver->world, MESSAGE_KEY_ORDER, (struct subjects){number, sent->previous_for_key},
                "%s gets message %" PRIu32 " while message %" PRIu32 " is pending elsewhere", receiver->name, number,
                sent->previous_for_key);
    }
}

static void check_owner_limit(struct process *receiver, struct message *sent,
                              const struct selkie_node_message *message) {
    struct world *world = receiver->world;
    uint32_t number = message->number;
    uint64_t redeliveries = message->redeliveries;
    count_check(world, MESSAGE_OWNERS);
    if (sent->deliveries != 0) {
        count_situation(world, MESSAGE_REDELIVERED);
    }
    if (redeliveries >= world->plan->max_deliveries || (sent->deliveries & bit((unsigned)redeliveries)) != 0) {
        violate(world, MESSAGE_OWNERS, about(number),
                "%s is owner number %d that gets message %" PRIu32 ", and sees %" PRIu64 " redeliveries",
                receiver->name, __builtin_popcountll(sent->receivers), number, redeliveries);
        return;
    }
    sent->deliveries |= bit((unsigned)redeliveries);
}

bool messages_on_message(struct process *receiver, const struct selkie_node_message *message) {
    struct world *world = receiver->world;
    uint32_t number = message->number;
    struct message *sent = messages_find(world, number);
    trace_about(receiver, TOPIC_MESSAGES, number, "gets message %" PRIu32, number);
    count_check(world, MESSAGE_INTACT);
    if (!is_intact(sent, message) ||
        (sent->kind == MESSAGE_DIRECT && (receiver->addresses & bit(sent->address)) == 0)) {
        violate(world, MESSAGE_INTACT, about(number), "%s gets message %" PRIu32 ", which was not sent to it like this",
                receiver->name, number);
        return false;
    }
    count_check(world, MESSAGE_ONCE);
    if ((sent->receivers & bit(receiver->index)) != 0) {
        violate(world, MESSAGE_ONCE, about(number), "%s gets message %" PRIu32 " of %s twice", receiver->name, number,
                sent->sender->name);
        return true;
    }
    sent->receivers |= bit(receiver->index);
    check_sender_order(receiver, sent, number);
    if (sent->kind == MESSAGE_TO_OWNER) {
        check_key_order(receiver, sent, number);
        check_owner_limit(receiver, sent, message);
    }
    return true;
}

/* ---- Accounting ---- */

static void account_for(struct message *message, uint64_t addresses) {
    message->outstanding &= message->kind == MESSAGE_TO_OWNER ? 0 : ~addresses;
}

void messages_on_handled(struct process *receiver, uint32_t number) {
    trace_about(receiver, TOPIC_MESSAGES, number, "has handled message %" PRIu32, number);
    account_for(messages_find(receiver->world, number), receiver->addresses);
}

void messages_on_rejected(struct process *receiver, uint32_t number) {
    trace_about(receiver, TOPIC_MESSAGES, number, "rejects message %" PRIu32, number);
    messages_find(receiver->world, number)->rejected_at |= receiver->addresses;
}

/* BUSY is reported once for a message to all "and those after it". Those that the receiver got do not count. */
static void account_for_skipped(struct process *sender, uint32_t first_number, unsigned address) {
    struct world *world = sender->world;
    for (uint32_t number = first_number; number <= world->messages.count; number++) {
        struct message *message = messages_find(world, number);
        if (message->sender == sender && message->kind == MESSAGE_TO_ALL) {
            account_for(message, bit(address));
        }
    }
}

void messages_on_lost(struct process *sender, unsigned address, int why, const struct selkie_node_message *message) {
    struct world *world = sender->world;
    uint32_t number = message->number;
    struct message *sent = messages_find(world, number);
    trace_about(sender, TOPIC_MESSAGES, number, "is told that message %" PRIu32 " to %s is lost: %s", number,
                network_name(world, address), selkie_node_error_name(why));
    count_situation(world, MESSAGE_LOST);
    if (!is_intact(sent, message) || sent->sender != sender) {
        violate(world, MESSAGE_INTACT, about(number), "%s is told of message %" PRIu32 ", which it did not send",
                sender->name, number);
        return;
    }
    if (world->phase == PHASE_CALM && intruder_at(world, address) == NULL) {
        violate(world, MESSAGE_CALM, about(number), "%s loses message %" PRIu32 " without any fault: %s", sender->name,
                number, selkie_node_error_name(why));
    }
    if (why == SELKIE_NODE_E_TIMEOUT) {
        check_timeout_has_cause(sender, address, number);
    }
    if (why == SELKIE_NODE_E_REJECTED) {
        count_check(world, MESSAGE_REJECTED);
    }
    if (why == SELKIE_NODE_E_REJECTED && (sent->rejected_at & bit(address)) == 0) {
        violate(world, MESSAGE_REJECTED, about(number),
                "%s is told that message %" PRIu32 " was rejected, but it was not", sender->name, number);
    }
    account_for(sent, why == SELKIE_NODE_E_NO_MEMORY ? ANY_ADDRESS : bit(address));
    if (why == SELKIE_NODE_E_BUSY && sent->kind == MESSAGE_TO_ALL) {
        account_for_skipped(sender, number, address);
    }
}

static void check_accounted(struct world *world) {
    struct message_history *history = &world->messages;
    for (; history->accounted < history->count; history->accounted++) {
        const struct message *message = &history->items[history->accounted];
        uint32_t number = (uint32_t)history->accounted + 1;
        if (message->sender->node == NULL) {
            continue;
        }
        count_check(world, MESSAGE_ACCOUNTED);
        if (message->outstanding != 0) {
            unsigned address = (unsigned)__builtin_ctzll(message->outstanding);
            report_unsettled(world, MESSAGE_ACCOUNTED, about(number),
                             "message %" PRIu32 " of %s to %s is neither handled nor reported as lost", number,
                             message->sender->name,
                             message->kind == MESSAGE_TO_OWNER ? "an owner" : network_name(world, address));
            return;
        }
    }
}

static void check_counters(const struct process *process) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(process->node, &stats);
    count_check(process->world, MESSAGE_COUNTERS);
    if (stats.messages_sent != stats.messages_handled + stats.messages_lost) {
        report_unsettled(process->world, MESSAGE_COUNTERS, NO_SUBJECTS,
                         "%s counts %" PRIu64 " messages as sent, %" PRIu64 " as handled and %" PRIu64 " as lost",
                         process->name, stats.messages_sent, stats.messages_handled, stats.messages_lost);
    }
}

void messages_check_settled(struct world *world) {
    check_accounted(world);
    FOR_EACH_PROCESS(world, process) {
        check_counters(process);
    }
}
