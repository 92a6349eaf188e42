#include "node/events/repair.h"

#include <string.h>

#include "node/core/state.h"
#include "node/transport/envelope.h"

#define ANSWER_WAIT SELKIE_MS(500) /* for a member that knows the clock, after one that does not */
#define ARRIVAL_MAX SELKIE_S(2)    /* for any member */
#define YOUNG_US SELKIE_S(30)      /* so long an event is compared */
#define REPLAY_US SELKIE_S(10)     /* so long a new member asks for old events */

enum {
    KNOWN_ANSWER = 1, /* this answers Ask */
    KNOWN_GUESS = 2,  /* but the sender is new too, or newer than the asker */
    ASK_MEMBERS = 3,  /* so many at once */
    ASK_ALL = 1,      /* name all events, not only young ones */
    GIVEN_MAX = 32768 /* bytes of events in answer to one payload */
};

/* ---- Whom to ask ---- */

/* Chooses a random active member. Returns false if there is none. */
static bool choose(const selkie_node *node, struct selkie_inet *chosen) {
    struct selkie_member member;
    uint32_t random, count = selkie_member_count(node->engine);
    node_random(node, &random, sizeof random);
    struct selkie_cursor cursor = {.next_slot = count > 0 ? random % count : 0};
    for (unsigned round = 0; round < 2; round++, cursor.next_slot = 0) {
        while (selkie_next(node->engine, &cursor, &member)) {
            if (member.state != SELKIE_DOWN) {
                memcpy(chosen, member.identity, sizeof *chosen);
                return true;
            }
        }
    }
    return false;
}

/* ---- Hashes of two bytes, which another salt makes differ the next time ---- */

struct hashes {
    uint64_t salt;
    uint64_t bits[65536 / 64];
};

static uint16_t shorten(uint64_t id, uint64_t salt) {
    return (uint16_t)(((id ^ salt) * UINT64_C(0x9e3779b97f4a7c15)) >> 48);
}

static void set(struct hashes *hashes, uint16_t hash) {
    hashes->bits[hash / 64] |= UINT64_C(1) << hash % 64;
}

static bool has(const struct hashes *hashes, uint16_t hash) {
    return (hashes->bits[hash / 64] >> hash % 64 & 1) != 0;
}

/* ---- Known: which events we know ---- */

static uint64_t young_since(const selkie_node *node) {
    uint64_t young = YOUNG_US + (node->now < node->events.absence_until ? node->events.absence_us : 0);
    return node->now > young ? node->now - young : 1;
}

/* Lists events, the latest first. */
static void send_known(selkie_node *node, const struct selkie_inet *to, uint8_t flags, uint64_t base, uint64_t since) {
    const struct event_log *log = &node->events.log;
    uint32_t left = log->count;
    do {
        unsigned char payload[PAYLOAD_MAX];
        struct selkie_writer writer = {payload, node->payload_most, false};
        uint64_t salt;
        node_random(node, &salt, sizeof salt);
        selkie_put_u8(&writer, PAYLOAD_KNOWN);
        selkie_put_u8(&writer, flags);
        selkie_put_u64(&writer, node->events.clock);
        selkie_put_u64(&writer, base);
        selkie_put_u64(&writer, salt);
        for (; left > 0 && writer.left >= 2; left--) {
            const struct event *event = log->events[left - 1];
            if (event->heard_at >= since && event->ends_at > node->now) {
                selkie_put_u16(&writer, shorten(event->id, salt));
            }
        }
        envelope_send(node, to, payload, (size_t)(writer.next - payload));
    } while (left > 0);
}

/* Where all members start at once, nobody knows the clock. */
static void hear_answer(selkie_node *node, uint64_t base, bool is_guess) {
    struct events *events = &node->events;
    if (!is_guess) {
        events_learn_clock(node, base);
        return;
    }
    events->answered_at = events->answered_at == 0 ? node->now : events->answered_at;
    events->answered_base = base > events->answered_base ? base : events->answered_base;
}

/* The member that came up last has one pause to answer. Then any member will do, because that one may be gone. */
static void finish_clock_check(selkie_node *node, const struct selkie_inet *from) {
    struct clock_check *check = &node->events.clock_check;
    if (events_is_clock_check_overdue(node) || selkie_inet_same_address(from, &check->member)) {
        check->is_needed = false;
        check->began = 0;
    }
}

static void hear_known(selkie_node *node, const struct selkie_inet *from, struct selkie_reader *reader) {
    struct events *events = &node->events;
    struct hashes ours = {0};
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = {payload, node->payload_most, false};
    uint8_t flags = 0;
    uint64_t clock = 0, base = 0;
    uint16_t hash;
    selkie_get_u8(reader, &flags);
    selkie_get_u64(reader, &clock);
    selkie_get_u64(reader, &base);
    if (!selkie_get_u64(reader, &ours.salt) || !events_advance(node, clock)) {
        return;
    }
    if ((flags & KNOWN_ANSWER) != 0 && events_are_arriving(events)) {
        hear_answer(node, base, (flags & KNOWN_GUESS) != 0);
    }
    if ((flags & (KNOWN_ANSWER | KNOWN_GUESS)) == KNOWN_ANSWER) {
        finish_clock_check(node, from);
    }
    for (uint32_t i = 0; i < events->log.count; i++) {
        set(&ours, shorten(events->log.events[i]->id, ours.salt));
    }
    selkie_put_u8(&writer, PAYLOAD_WANT);
    selkie_put_u64(&writer, ours.salt);
    size_t head = writer.left;
    while (writer.left >= sizeof hash && selkie_get_u16(reader, &hash)) { /* the rest is for the next time */
        if (!has(&ours, hash)) {
            selkie_put_u16(&writer, hash);
        }
    }
    if (writer.left < head) {
        events_note_missing(node);
        envelope_send(node, from, payload, (size_t)(writer.next - payload));
    }
}

/* ---- Want, and the events ---- */

struct parcel {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer;
    size_t sent;
};

static void open_parcel(const selkie_node *node, struct parcel *parcel) {
    parcel->writer = (struct selkie_writer){parcel->payload, node->payload_most, false};
    selkie_put_u8(&parcel->writer, PAYLOAD_EVENTS);
}

static void send_parcel(selkie_node *node, const struct selkie_inet *to, struct parcel *parcel) {
    size_t size = (size_t)(parcel->writer.next - parcel->payload);
    if (size > 1) {
        envelope_send(node, to, parcel->payload, size);
    }
    parcel->sent += size;
    open_parcel(node, parcel);
}

static void hear_want(selkie_node *node, const struct selkie_inet *from, struct selkie_reader *reader) {
    const struct event_log *log = &node->events.log;
    struct hashes wanted = {0};
    struct parcel parcel = {.sent = 0};
    uint16_t hash;
    selkie_get_u64(reader, &wanted.salt);
    while (selkie_get_u16(reader, &hash)) {
        set(&wanted, hash);
    }
    open_parcel(node, &parcel);
    for (uint32_t i = 0; i < log->count && parcel.sent < GIVEN_MAX; i++) {
        const struct event *event = log->events[i];
        if (!has(&wanted, shorten(event->id, wanted.salt)) || event->ends_at <= node->now) {
            continue;
        }
        if (parcel.writer.left < 2u + event->size) {
            send_parcel(node, from, &parcel);
        }
        if (parcel.writer.left >= 2u + event->size) {
            selkie_put_u16(&parcel.writer, event->size);
            selkie_put(&parcel.writer, event->bytes, event->size);
        }
    }
    send_parcel(node, from, &parcel);
}

/* Members of earlier versions also keep markers. These are too old to measure anything. */
static void hear_events(selkie_node *node, struct selkie_reader *reader) {
    struct event_head head;
    uint16_t size;
    while (selkie_get_u16(reader, &size) && size <= reader->left) {
        if (event_head_read(reader->next, size, &head) && head.kind != EVENT_KIND_MARKER &&
            events_receive(node, &head, reader->next, size) == SELKIE_NEW) {
            node->stats.events_repaired++;
        }
        reader->next += size;
        reader->left -= size;
    }
}

/* ---- Ask: which events are old? ---- */

/* Only a member that is joining needs a base. The others ask as if they had joined just now, which anybody can answer. */
static void send_ask(selkie_node *node, const struct selkie_inet *to) {
    unsigned char payload[1 + 1 + 8];
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, PAYLOAD_ASK);
    selkie_put_u8(&writer, node->events.replays ? ASK_ALL : 0);
    selkie_put_u64(&writer, events_are_arriving(&node->events) ? node->now - node->events.joined_at : 0);
    node->events.asked_at = node->now;
    envelope_send(node, to, payload, sizeof payload);
}

/* The time of the latest event that we heard of by then. */
static uint64_t clock_at(const selkie_node *node, uint64_t then) {
    const struct events *events = &node->events;
    for (uint32_t i = events->log.count; i > 0 && events->log.events[i - 1]->time > events->old; i--) {
        if (events->log.events[i - 1]->heard_at <= then) {
            return events->log.events[i - 1]->time;
        }
    }
    return events->log.last_time > events->old ? events->log.last_time : events->old;
}

static void hear_ask(selkie_node *node, const struct selkie_inet *from, struct selkie_reader *reader) {
    uint8_t flags = 0;
    uint64_t joined_us = 0;
    selkie_get_u8(reader, &flags);
    if (!selkie_get_u64(reader, &joined_us)) {
        return;
    }
    uint64_t joined_at = node->now > joined_us ? node->now - joined_us : 0;
    bool is_sure = node->events.knows_clock && node->events.joined_at <= joined_at; /* else our base may be too high */
    send_known(node, from, is_sure ? KNOWN_ANSWER : KNOWN_ANSWER | KNOWN_GUESS, clock_at(node, joined_at),
               flags & ASK_ALL ? 0 : young_since(node));
}

/* ---- When ---- */

/* Asks for the clock, or go on without an answer. */
static void arrive(selkie_node *node) {
    const struct events *events = &node->events;
    struct selkie_inet other;
    if ((events->answered_at != 0 && node->now - events->answered_at >= ANSWER_WAIT) ||
        node->now - events->joined_at >= ARRIVAL_MAX) {
        events_learn_clock(node, events->answered_base);
        return;
    }
    for (unsigned i = 0; i < ASK_MEMBERS && choose(node, &other); i++) {
        send_ask(node, &other);
    }
    node_lower_deadline(node, DEADLINE_COMPARE, node->now + EVENTS_ASK_PAUSE);
}

/* Only a member with events to publish needs a current clock, so the check costs nothing at rest. */
static void check_clock(selkie_node *node) {
    struct clock_check *check = &node->events.clock_check;
    struct selkie_inet other;
    if (!check->is_needed || node->events.queue.count == 0) {
        check->began = 0;
        return;
    }
    if (check->began == 0 || node->now - node->events.asked_at >= EVENTS_ASK_PAUSE) {
        send_ask(node, &check->member);
        for (unsigned i = 0; check->began != 0 && i < ASK_MEMBERS && choose(node, &other); i++) {
            send_ask(node, &other);
        }
        check->began = check->began != 0 ? check->began : node->now;
    }
}

/* Waiting for others to compare with us would take several seconds for each attempt, and events are kept only for 20. */
static void pull(selkie_node *node) {
    const struct events *events = &node->events;
    struct selkie_inet other;
    if (node->now >= events->pulls_until) {
        return;
    }
    if (node->now - events->asked_at >= EVENTS_PULL_PAUSE && choose(node, &other)) {
        send_ask(node, &other);
    }
    node_lower_deadline(node, DEADLINE_COMPARE, node->now + EVENTS_PULL_PAUSE);
}

static void compare_periodically(selkie_node *node) {
    struct events *events = &node->events;
    struct selkie_inet other;
    bool replays = events->replays && events->joined_at != 0 && node->now - events->joined_at < REPLAY_US;
    bool compares = events->heard_at >= young_since(node);
    if (!replays && !compares) {
        return;
    }
    if (node->now - events->compared_at >= EVENTS_COMPARE_PAUSE && choose(node, &other)) {
        events->compared_at = node->now;
        if (replays) {
            send_ask(node, &other);
        }
        if (compares) {
            send_known(node, &other, 0, 0, young_since(node));
        }
    }
    uint64_t next = events->compared_at + EVENTS_COMPARE_PAUSE;
    node_lower_deadline(node, DEADLINE_COMPARE, next > node->now ? next : node->now + EVENTS_COMPARE_PAUSE);
}

void event_repair_run(selkie_node *node) {
    if (events_are_arriving(&node->events)) {
        arrive(node);
    } else {
        check_clock(node);
        pull(node);
    }
    compare_periodically(node);
}

void event_repair_receive_known(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                                size_t size) {
    struct selkie_reader reader = {payload + 1, size - 1, false};
    bool has_joined = node->events.knows_clock || node->events.joined_at != 0;
    if (has_joined) { /* others may know us before we know them */
        hear_known(node, from, &reader);
    }
}

void event_repair_receive_want(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                               size_t size) {
    struct selkie_reader reader = {payload + 1, size - 1, false};
    hear_want(node, from, &reader);
}

void event_repair_receive_events(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                                 size_t size) {
    struct selkie_reader reader = {payload + 1, size - 1, false};
    (void)from;
    hear_events(node, &reader);
}

void event_repair_receive_ask(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                              size_t size) {
    struct selkie_reader reader = {payload + 1, size - 1, false};
    hear_ask(node, from, &reader);
}
