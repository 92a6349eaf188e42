#include "node/events/senders.h"

#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

#define LOOK_BACK_MAX SELKIE_S(30) /* as far as repair does */
#define ANSWER_WITHIN SELKIE_S(2)  /* a late Ask moves the floor past our join, for which P32.1 allows this much */

enum { ASKS_AT_ONCE = 16 };

static uint64_t sender_hash(const selkie_node *node, const struct selkie_inet *identity, const char *certified_name) {
    return codec_secret_hash(node->pairwise.hash_secret, identity, sizeof *identity) ^
           codec_secret_hash(node->pairwise.hash_secret, certified_name, strlen(certified_name));
}

bool event_senders_are_asked(const selkie_node *node) {
    return !trust_accepts_unsigned(node) || node->events.is_base_ahead;
}

/* Returns the floor and the state of our Asks for this identity, which live in its member's slot. Returns NULL unless
 * the identity is another active member. For a strict node that member must also have this certified name. */
static struct event_sender *find_sender(const selkie_node *node, const struct selkie_inet *identity,
                                        const char *certified_name) {
    struct selkie_member member;
    if (selkie_inet_same_address(identity, node_self(node)) || !node_find_active(node, identity, &member) ||
        !node_same_identity(member.identity, identity) || slots_find(node, member.slot) == NULL) {
        return NULL;
    }
    const char *name = "";
    if (!trust_accepts_unsigned(node)) {
        name = signed_data_certified_name(node, &member);
        if (name == NULL || certified_name == NULL || strcmp(name, certified_name) != 0) {
            return NULL;
        }
    }
    struct event_sender *sender = &slots_find(node, member.slot)->event_sender;
    const uint64_t hash = sender_hash(node, identity, name);
    /* The state belongs to an earlier identity in this slot. */
    if (sender->hash != hash) {
        *sender = (struct event_sender){.hash = hash};
    }
    return sender;
}

/* ---- Asking ---- */

/* Events that were published within this time are from after our join, and we have evicted none of them. The margin is
 * for a sender whose monotonic clock is slow. */
static uint64_t look_back_us(const selkie_node *node) {
    const struct events *events = &node->events;
    const uint64_t member_us = node->now - max_u64(events->joined_at, node->created_at);
    const uint64_t kept_us = events->log.evicted_at != 0 ? (node->now - events->log.evicted_at) / 16 * 15 : NEVER;
    return min_u64(min_u64(member_us, kept_us), LOOK_BACK_MAX);
}

/* Asks a sender for its floor, unless it has answered or was asked just now. Returns true if an Ask was sent. The Ask
 * says how far back events count as new for us, and which generation of the member we mean. It ends with our current
 * time, which the answer echoes. */
static bool ask_for_floor(selkie_node *node, struct event_sender *sender, const struct selkie_inet *identity) {
    if (sender->asked_at == NEVER) {
        return false; /* it has answered */
    }
    if (sender->asked_at == 0) {
        sender->first_asked_at = node->now;
    } else if (node->now - sender->asked_at < EVENTS_PULL_INTERVAL) {
        return false;
    }
    sender->asked_at = node->now;
    unsigned char payload[2 + 8 + 8 + 8] = {PAYLOAD_ASK, ASK_FLOOR};
    struct selkie_writer writer = {payload + 2, sizeof payload - 2, false};
    selkie_put_u64(&writer, look_back_us(node));
    selkie_put_u64(&writer, selkie_inet_generation(identity));
    selkie_put_u64(&writer, node->now);
    envelope_send(node, identity, payload, sizeof payload);
    return true;
}

bool event_sender_confirms(selkie_node *node, const struct event_header *head) {
    struct event_sender *sender =
        event_senders_are_asked(node) ? find_sender(node, &head->sender, head->certificate.name) : NULL;
    if (sender == NULL || head->time <= sender->floor) {
        return false;
    }
    const bool has_answered = sender->asked_at == NEVER;
    (void)ask_for_floor(node, sender, &head->sender);
    return has_answered;
}

/* ---- The events that are held back. They are in the log, so no further copy reminds us of them ---- */

static struct event_sender *sender_of_held(const selkie_node *node, const struct event *event,
                                           struct event_header *head) {
    const bool is_held = event->received_at == 0 && event->ends_at > node->now;
    if (!is_held || !event_head_read_fields(event->bytes, event->size, head)) {
        return NULL;
    }
    return find_sender(node, &head->sender, head->certificate.name);
}

/* Repeats the Asks in each EVENTS_PULL_INTERVAL, for the newest events first, and up to ASKS_AT_ONCE. Stops at
 * `holds_until`, some time after the last event was held back. */
void event_senders_ask_again(selkie_node *node) {
    struct events *events = &node->events;
    struct event_header head;
    if (node->now >= events->holds_until || !event_senders_are_asked(node)) {
        return;
    }
    if (node->now - events->floors_asked_at >= EVENTS_PULL_INTERVAL) {
        events->floors_asked_at = node->now;
        for (uint32_t i = events->log.count, asks = 0; i > 0 && asks < ASKS_AT_ONCE; i--) {
            struct event_sender *sender = sender_of_held(node, events->log.events[i - 1], &head);
            if (sender != NULL && ask_for_floor(node, sender, &head.sender)) {
                asks++;
            }
        }
    }
    node_lower_deadline(node, DEADLINE_EVENT_REPAIR, events->floors_asked_at + EVENTS_PULL_INTERVAL);
}

/* Returns true if an answer belongs to a recent Ask of the current series. The floor in an answer to an earlier Ask
 * could be below events that we have evicted since, which would then be delivered twice. */
static bool is_awaited(const selkie_node *node, const struct event_sender *sender, uint64_t asked_at) {
    return sender->asked_at != NEVER && sender->asked_at != 0 && asked_at >= sender->first_asked_at &&
           asked_at <= sender->asked_at && node->now - asked_at < ANSWER_WITHIN;
}

/* In a session (node->peer), the sender is the session's peer, whatever the source address is. `asked_at` is the time
 * of our Ask, as the answer echoes it. */
void event_sender_learn_floor(selkie_node *node, const struct selkie_inet *from, uint64_t floor, uint64_t asked_at) {
    struct event_log *log = &node->events.log;
    struct selkie_member member;
    struct event_header head;
    if (!node_find_active(node, node->peer != NULL ? &node->peer->address : from, &member)) {
        return;
    }
    const struct selkie_inet identity = node_identity_of(&member);
    struct event_sender *sender =
        find_sender(node, &identity, node->peer != NULL ? node->peer->certificate.name : NULL);
    if (sender == NULL || !is_awaited(node, sender, asked_at)) {
        return;
    }
    sender->asked_at = NEVER;
    sender->floor = max_u64(sender->floor, floor);
    for (uint32_t i = 0; i < log->count; i++) {
        if (log->events[i]->time > sender->floor && sender_of_held(node, log->events[i], &head) == sender) {
            event_log_release(node, log->events[i]);
        }
    }
}

/* ---- Floors ---- */

/* Raises the sender's floor to an evicted event, so that a later copy is not delivered again. The sender need not be
 * active, because it may come back with its identity. A revoked event cannot arrive again. */
void event_sender_note_eviction(selkie_node *node, const struct event *event) {
    struct event_header head;
    struct selkie_member member;
    /* Skip an event that was held back, one that is unsigned, and one that is revoked, in that order. */
    if (event->received_at == 0 || event->authority == 0 || event->ends_at == 0 ||
        !event_head_read_fields(event->bytes, event->size, &head) ||
        !selkie_find(node->engine, &head.sender, &member)) {
        return;
    }
    (void)find_sender(node, &head.sender, head.certificate.name); /* which starts a floor for an active member */
    struct member_slot *slot = slots_find(node, member.slot);
    if (slot != NULL && slot->event_sender.hash == sender_hash(node, &head.sender, head.certificate.name)) {
        slot->event_sender.floor = max_u64(slot->event_sender.floor, event->time);
    }
}

void event_senders_forget_floors(selkie_node *node) {
    for (uint32_t i = 0; i < node->slots.capacity; i++) {
        slots_find(node, i)->event_sender = (struct event_sender){0};
    }
}

uint64_t event_sender_own_floor(const selkie_node *node, uint64_t then) {
    const struct event_log *log = &node->events.log;
    for (uint32_t i = log->count; i > 0; i--) {
        const struct event *event = log->events[i - 1];
        if (event->is_own && event->received_at <= then) {
            return max_u64(event->time, log->own_evicted_time);
        }
    }
    return log->own_evicted_time;
}
