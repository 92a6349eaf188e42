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

/* Returns what we know about the floor of this identity, which is stored in its member's slot. Returns NULL unless the
 * identity is another active member. On a strict node, that member must also have this certified name. */
static struct event_sender *find_sender(const selkie_node *node, const struct selkie_inet *identity,
                                        const char *certified_name) {
    struct selkie_member member;
    if (selkie_inet_same_address(identity, node_self(node)) || !node_find_active(node, identity, &member) ||
        !node_same_identity(member.identity, identity) || rows_at(node, member.slot) == NULL) {
        return NULL;
    }
    const char *name = "";
    if (!trust_accepts_unsigned(node)) {
        name = signed_data_certified_name(node, &member);
        if (name == NULL || certified_name == NULL || strcmp(name, certified_name) != 0) {
            return NULL;
        }
    }
    struct event_sender *sender = &rows_at(node, member.slot)->event_sender;
    const uint64_t hash = sender_hash(node, identity, name);
    /* If the slot's state is unused, or is that of another identity or name, start afresh. */
    if (sender->hash != hash) {
        *sender = (struct event_sender){.hash = hash};
    }
    return sender;
}

/* ---- Asking ---- */

/* Returns how far back from now a sender's events are certainly new to us, unless they are in our log. That period
 * begins after our join, and after the arrival of every event that we have evicted. We shorten the time since that
 * arrival by a sixteenth, because the sender measures the period with its own clock, which may run slower. */
static uint64_t look_back_us(const selkie_node *node) {
    const struct events *events = &node->events;
    const uint64_t since_join_us = node->now - max_u64(events->joined_at, node->created_at);
    const uint64_t since_evicted_us =
        events->log.evicted_arrived_at != 0 ? (node->now - events->log.evicted_arrived_at) / 16 * 15 : NEVER;
    return min_u64(min_u64(since_join_us, since_evicted_us), LOOK_BACK_MAX);
}

/* Asks a sender for its floor, unless it has answered or was asked just now. Returns true if an Ask was sent. The Ask
 * has three fields: for how many microseconds back events are new to us, the generation that the receiver must have,
 * and node->now as a token. The answer echoes the token, which tells us how old the answered Ask is. */
static bool ask_for_floor(selkie_node *node, struct event_sender *sender, const struct selkie_inet *identity) {
    if (sender->asked_at == FLOOR_ANSWERED) {
        return false;
    }
    if (sender->asked_at == FLOOR_NOT_ASKED) {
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
    struct event_sender *sender = find_sender(node, &head->sender, head->certificate.name);
    if (sender == NULL || head->time <= sender->floor) {
        return false;
    }
    const bool has_answered = sender->asked_at == FLOOR_ANSWERED;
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

/* Once per EVENTS_PULL_INTERVAL, asks up to ASKS_AT_ONCE senders of held-back events for their floors, starting with
 * the newest event. The asking ends some time after the last event was held back. */
void event_senders_ask_again(selkie_node *node) {
    struct events *events = &node->events;
    struct event_header head;
    if (node->now >= events->asks_floors_until) {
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

/* Returns true if we are waiting for this sender's floor, and its answer belongs to a recent Ask. `echoed_at` is when
 * we sent that Ask. An Ask from before we last forgot the floors does not count: the floor in its answer could be below
 * events that we have evicted since, and those would be delivered twice. */
static bool is_answer_to_recent_ask(const selkie_node *node, const struct event_sender *sender, uint64_t echoed_at) {
    return sender->asked_at != FLOOR_ANSWERED && sender->asked_at != FLOOR_NOT_ASKED &&
           echoed_at >= sender->first_asked_at && echoed_at <= sender->asked_at &&
           node->now - echoed_at < ANSWER_WITHIN;
}

/* `echoed_at` is when we sent the Ask; the answer has echoed that time. If the answer came in a pairwise session
 * (node->peer), its sender is the peer of that session, whatever the source address is. */
void event_sender_learn_floor(selkie_node *node, const struct selkie_inet *from, uint64_t floor, uint64_t echoed_at) {
    struct event_log *log = &node->events.log;
    struct selkie_member member;
    struct event_header head;
    if (!node_find_active(node, node->peer != NULL ? &node->peer->address : from, &member)) {
        return;
    }
    const struct selkie_inet identity = node_identity_of(&member);
    struct event_sender *sender =
        find_sender(node, &identity, node->peer != NULL ? node->peer->certificate.name : NULL);
    if (sender == NULL || !is_answer_to_recent_ask(node, sender, echoed_at)) {
        return;
    }
    sender->asked_at = FLOOR_ANSWERED;
    sender->floor = max_u64(sender->floor, floor);
    for (uint32_t i = 0; i < log->count; i++) {
        if (log->events[i]->time > sender->floor && sender_of_held(node, log->events[i], &head) == sender) {
            event_log_release_held(node, log->events[i]);
        }
    }
}

/* ---- Floors ---- */

/* Raises the floor of an evicted event's sender to that event, so that a later copy is not delivered again. We do so
 * even if the sender is Down, because it may return with the same identity. */
void event_sender_note_eviction(selkie_node *node, const struct event *event) {
    struct event_header head;
    /* No floor is needed for an event that was held back and so never delivered (received_at 0), that is unsigned
     * (authority 0), or that is revoked and so cannot be accepted again (ends_at 0). */
    if (event->received_at == 0 || event->authority == 0 || event->ends_at == 0 ||
        !event_head_read_fields(event->bytes, event->size, &head)) {
        return;
    }
    (void)find_sender(node, &head.sender, head.certificate.name); /* resets the state of an earlier identity */
    struct member_row *row = rows_find(node, &head.sender);
    if (row != NULL && row->event_sender.hash == sender_hash(node, &head.sender, head.certificate.name)) {
        row->event_sender.floor = max_u64(row->event_sender.floor, event->time);
    }
}

void event_senders_forget_floors(selkie_node *node) {
    FOR_EACH_ROW (node, row) {
        row->event_sender = (struct event_sender){0};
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
