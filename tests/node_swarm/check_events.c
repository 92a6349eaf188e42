/* Keeps the history of all events, and checks it; check_events.h states the invariants. */
#include "check_events.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "world.h"

#define DELIVERY_PERIOD_US SELKIE_S(20)
#define ISOLATION_MAX_US SELKIE_S(10)

static struct subjects about(uint32_t number) {
    return (struct subjects){number, 0};
}

/* ---- Who has to get an event ---- */

/* Returns true if `observer` has been told of the present identity of `other`, and lists it as live. */
static bool knows_as_live(const struct process *observer, const struct process *other) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self, listed;
    const struct reported_member *reported = &observer->members.reported[other->machine->address];
    return selkie_node_next(other->node, &cursor, &self) && selkie_node_find(observer->node, &self.address, &listed) &&
           members_is_live(listed.status) && memcmp(&listed.address, &self.address, sizeof self.address) == 0 &&
           reported->is_listed && reported->generation == selkie_inet_generation(&self.address);
}

static uint64_t connected_processes(struct process *sender) {
    uint64_t processes = bit(sender->index);
    FOR_EACH_PROCESS(sender->world, other) {
        if (other != sender && knows_as_live(sender, other) && knows_as_live(other, sender)) {
            processes |= bit(other->index);
        }
    }
    return processes;
}

static void disconnect(struct process *one, struct process *other) {
    const struct event_history *history = &one->world->events;
    for (struct event *event = history->items; event < history->items + history->count; event++) {
        if (event->sender == one || event->sender == other) {
            event->outstanding &= ~bit(event->sender == one ? other->index : one->index);
        }
    }
}

void events_on_change(struct process *process, enum selkie_node_change change,
                      const struct selkie_node_member *member) {
    bool ends_connection = change == SELKIE_NODE_FAILED || change == SELKIE_NODE_LEFT ||
                           change == SELKIE_NODE_RESTARTED || change == SELKIE_NODE_MOVED;
    struct process *other = process->world->network.machine_at[network_address(&member->address)]->process;
    if (ends_connection && other != NULL && other != process && process->world->events.count > 0) {
        disconnect(process, other);
    }
}

void events_on_end(struct process *process) {
    const struct event_history *history = &process->world->events;
    struct selkie_node_stats stats;
    selkie_node_get_stats(process->node, &stats);
    if (stats.events_repaired > 0) {
        count_situation(process->world, EVENT_REPAIRED);
    }
    for (size_t i = 0; i < history->count; i++) {
        history->items[i].outstanding &= history->items[i].sender == process ? 0 : ~bit(process->index);
    }
}

/* In a settled cluster, the operator's pause between two passes has to suffice. */
void events_on_retirement(struct world *world) {
    for (size_t i = 0; i < world->events.count && world->phase != PHASE_CALM; i++) {
        if (operator_retires(world, &world->events.items[i].signer)) {
            world->events.items[i].outstanding = 0;
        }
    }
}

static void add_isolation(const struct process *process, uint64_t duration_us) {
    const struct world *world = process->world;
    for (size_t i = world->events.count; i > 0; i--) {
        struct event *event = &world->events.items[i - 1];
        if (world->now_us - event->sent_us > DELIVERY_PERIOD_US) {
            return;
        }
        uint32_t *isolated_us = &event->isolated_us[process->machine->index];
        *isolated_us += (uint32_t)duration_us;
        if (*isolated_us > ISOLATION_MAX_US) { /* the sender still has to get its own event */
            event->outstanding &= event->sender == process ? bit(process->index) : ~bit(process->index);
        }
    }
}

void events_sample_isolation(struct world *world, uint64_t duration_us) {
    FOR_EACH_PROCESS(world, process) {
        if (!process_is_responsive(process) || network_is_cut_off(world, process->machine)) {
            add_isolation(process, duration_us);
        }
    }
}

/* ---- Sending and receiving ---- */

/* P42.7: the size of the body, the certificate and the signature. */
static size_t signing_overhead(const struct process *sender) {
    enum { SIGNATURE_BYTES = 64, CERTIFICATE_BYTES = 1 + 8 + 32 + 32 + 2 + SIGNATURE_BYTES }; /* without its texts */
    struct selkie_credential_info own;
    if (!selkie_node_find_credential(sender->node, NULL, &own) || own.name[0] == '\0') {
        return 0;
    }
    return 2 + CERTIFICATE_BYTES + strlen(own.name) + strlen(own.rights) + SIGNATURE_BYTES;
}

uint32_t events_before_send(struct process *sender, uint32_t size) {
    struct event_history *history = &sender->world->events;
    history->items = grow_array(history->items, history->count, &history->capacity, sizeof *history->items);
    history->items[history->count++] = (struct event){.sender = sender,
                                                      .signer = sender->trust.signer,
                                                      .size = size,
                                                      .sent_us = sender->world->now_us,
                                                      .outstanding = connected_processes(sender)};
    history->bytes += size + signing_overhead(sender);
    uint32_t number = (uint32_t)history->count;
    trace_about(sender, TOPIC_EVENTS, number, "sends event %" PRIu32 " (%" PRIu32 " bytes)", number, size);
    return number;
}

void events_after_send(struct process *sender, uint32_t number, int error) {
    struct event *event = &sender->world->events.items[number - 1];
    if (error != 0) {
        trace_about(sender, TOPIC_EVENTS, number, "event %" PRIu32 " is refused: %s", number,
                    selkie_node_error_name(error));
        event->is_refused = true;
        event->outstanding = 0;
    }
}

static bool is_intact(const struct event *sent, uint32_t number, const struct selkie_node_event *event) {
    return !sent->is_refused && event->payload_size == sent->size &&
           memcmp(event->payload, payload_of(number), sent->size) == 0 &&
           (sent->sender->addresses & bit(network_address(&event->sender))) != 0;
}

void events_on_event(struct process *receiver, const struct selkie_node_event *event) {
    struct world *world = receiver->world;
    uint32_t number = (uint32_t)strtoul(event->name, NULL, 10);
    struct event *sent = number >= 1 && number <= world->events.count ? &world->events.items[number - 1] : NULL;
    trace_about(receiver, TOPIC_EVENTS, number, "gets event %" PRIu32 " with Lamport time %" PRIu64, number,
                event->time);
    count_check(world, EVENT_INTACT);
    if (sent == NULL || !is_intact(sent, number, event)) {
        violate(world, EVENT_INTACT, about(number), "%s gets event %s, which was not sent like this", receiver->name,
                event->name);
        return;
    }
    count_check(world, EVENT_ONCE);
    if ((sent->receivers & bit(receiver->index)) != 0) {
        violate(world, EVENT_ONCE, about(number), "%s gets event %" PRIu32 " twice", receiver->name, number);
    }
    if ((sent->outstanding & bit(receiver->index)) != 0 && receiver != sent->sender) {
        count_check(world, EVENT_DELIVERED);
    }
    sent->receivers |= bit(receiver->index);
    sent->outstanding &= ~bit(receiver->index);
}

void events_check_settled(struct world *world) {
    for (uint32_t number = 1; number <= world->events.count; number++) {
        const struct event *event = &world->events.items[number - 1];
        if (event->outstanding != 0) {
            report_unsettled(world, EVENT_DELIVERED, about(number), "event %" PRIu32 " of %s never reaches %s", number,
                             event->sender->name, world->processes[__builtin_ctzll(event->outstanding)].name);
            return;
        }
    }
}
