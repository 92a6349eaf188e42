#include "node/events/repair.h"

#include "node/core/state.h"
#include "node/members/signed_data.h"
#include "node/transport/envelope.h"

#define ANSWER_WAIT SELKIE_MS(500) /* wait for a member that knows the clock, after an answer from one that does not */
#define JOIN_WAIT_MAX SELKIE_S(2)  /* wait for any answer while joining */
#define RECENT_US SELKIE_S(30)     /* how long an event is listed in Known */
#define REPLAY_US SELKIE_S(10)     /* how long a new member asks for old events */

enum {
    KNOWN_ANSWER = 1,       /* this Known answers an Ask */
    KNOWN_GUESS = 2,        /* but the sender is still joining, or joined after the asker */
    KNOWN_FLOOR = 4,        /* it answers ASK_FLOOR: its base is the floor, and its salt is from the Ask */
    ASK_MEMBERS = 3,        /* fan-out of Ask */
    ASK_ALL = 1,            /* list all events, not only recent events */
    REPLY_BYTES_MAX = 32768 /* bytes of events in reply to one Want */
};

/* ---- Which members a joining node trusts for its base (P42.15) ---- */

/* Chooses a random active member with an `event` right. A joining node prefers such a member as the source of its base
 * (P42.15). Returns false if there is none, or if we are not strict, so that rights do not matter. */
static bool pick_member_with_event_right(const selkie_node *node, struct selkie_inet *chosen) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    struct signed_data data;
    uint32_t count = 0, random;
    while (!trust_accepts_unsigned(node) && selkie_next(node->engine, &cursor, &member)) {
        const struct selkie_inet identity = node_identity_of(&member);
        if (member.state != SELKIE_DOWN && signed_data_find(node, &identity, &data) &&
            may_send_events(&data.certificate)) {
            node_random(node, &random, sizeof random);
            count++;
            if (random % count == 0) { /* reservoir sampling */
                *chosen = identity;
            }
        }
    }
    return count > 0;
}

/* Returns true if we may take our base from the sender of the current payload. A base that is too high hides events. So
 * a strict node takes it from a peer without an `event` right only if no active member has such a right. */
static bool sender_may_give_base(const selkie_node *node) {
    struct selkie_inet better = {0};
    return node->peer == NULL || may_send_events(&node->peer->certificate) ||
           !pick_member_with_event_right(node, &better);
}

/* ---- 16-bit hashes. Each payload has a new salt, so collisions do not repeat ---- */

struct hashes {
    uint64_t salt;
    uint64_t bits[65536 / 64];
};

static uint16_t short_hash(uint64_t id, uint64_t salt) {
    return (uint16_t)(((id ^ salt) * UINT64_C(0x9e3779b97f4a7c15)) >> 48);
}

static void hashes_add(struct hashes *hashes, uint16_t hash) {
    hashes->bits[hash / 64] |= UINT64_C(1) << hash % 64;
}

static bool hashes_contain(const struct hashes *hashes, uint16_t hash) {
    return (hashes->bits[hash / 64] >> hash % 64 & 1) != 0;
}

/* ---- Known: the hashes of our events ---- */

/* Returns the arrival time from which an event counts as recent, and so is listed in Known. After a member has
 * returned, that reaches further back by its absence. The result is at least 1, which excludes the events that are held
 * back: their arrival time is 0. */
static uint64_t recent_since(const selkie_node *node) {
    uint64_t recent_us = RECENT_US + (node->now < node->events.absence_until ? node->events.absence_us : 0);
    return node->now > recent_us ? node->now - recent_us : 1;
}

/* Sends Known with the hashes of the unexpired events that arrived at or after `since`, newest first (P32.19). It sends
 * as many payloads as the hashes need, and one even if there is no hash. With KNOWN_FLOOR, `base` is our floor, and the
 * field for the salt carries `echo`, the token of the Ask that we answer. */
static void send_known(selkie_node *node, const struct selkie_inet *to, uint8_t flags, uint64_t base, uint64_t since,
                       uint64_t echo) {
    const struct event_log *log = &node->events.log;
    uint32_t unvisited = log->count;
    do {
        unsigned char payload[PAYLOAD_MAX];
        struct selkie_writer writer = {payload, node->max_payload_size, false};
        uint64_t salt = echo;
        if ((flags & KNOWN_FLOOR) == 0) {
            node_random(node, &salt, sizeof salt);
        }
        selkie_put_u8(&writer, PAYLOAD_KNOWN);
        selkie_put_u8(&writer, flags);
        selkie_put_u64(&writer, node->events.clock);
        selkie_put_u64(&writer, base);
        selkie_put_u64(&writer, salt);
        for (; unvisited > 0 && writer.left >= 2; unvisited--) {
            const struct event *event = log->events[unvisited - 1];
            if (event->received_at >= since && event->ends_at > node->now) {
                selkie_put_u16(&writer, short_hash(event->id, salt));
            }
        }
        envelope_send(node, to, payload, (size_t)(writer.next - payload));
    } while (unvisited > 0);
}

/* Returns true if the member at this address is active, and started before us. */
static bool is_older_member(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    if (!node_find_active(node, address, &member)) {
        return false;
    }
    const struct selkie_inet identity = node_identity_of(&member);
    return selkie_inet_generation(&identity) < selkie_inet_generation(node_self(node));
}

/* Returns true if an answer may end our wait for the base. While we wait for an older member, younger members know no
 * more than we do, because they have their base from us. Only the oldest can say that no event predates us. */
static bool may_end_wait(const selkie_node *node, const struct selkie_inet *from, bool is_guess) {
    const struct older_member *older = &node->events.older;
    if (older->met_at == 0) {
        return true;
    }
    return is_guess ? selkie_inet_same_address(from, &older->member) : is_older_member(node, from);
}

/* Handles the base that a member has sent us while we join. Unless it is a guess, it completes the join. Otherwise we
 * remember the highest guess, which the timer uses if no better answer arrives soon. When all members start at once,
 * all answers are guesses. */
static void receive_base(selkie_node *node, const struct selkie_inet *from, uint64_t base, bool is_guess) {
    struct events *events = &node->events;
    if (!may_end_wait(node, from, is_guess)) {
        return;
    }
    if (!is_guess) {
        events->older.has_given_base = events->older.met_at != 0;
        events_learn_clock(node, base);
        return;
    }
    if (events->is_first) {   /* P32.23: that member has joined us, so no event predates us */
        events->asked_at = 0; /* a guess does not end the clock check, whose first Ask must not have to wait */
        events_learn_clock(node, events->base);
        return;
    }
    if (events->first_guess_at == 0) {
        events->first_guess_at = node->now;
    }
    events->highest_guess = max_u64(events->highest_guess, base);
}

/* Ends the clock check if this answer is from the member that came up last, whose clock may be ahead. Once the check is
 * overdue, an answer from any member ends it, because that member may be gone. */
static void finish_clock_check(selkie_node *node, const struct selkie_inet *from) {
    struct clock_check *check = &node->events.clock_check;
    if (events_is_clock_check_overdue(node) || selkie_inet_same_address(from, &check->member)) {
        check->is_needed = false;
        check->started_at = 0;
    }
}

/* Handles a Known, and advances our clock to the sender's. If the Known answers our Ask, it may give us our base, end
 * the clock check, or give us the sender's floor. Finally we reply with a Want for the listed events that we lack. */
void event_repair_receive_known(selkie_node *node, const struct selkie_inet *from, const unsigned char *bytes,
                                size_t size) {
    struct selkie_reader reader = {bytes + 1, size - 1, false};
    if (!node->events.knows_clock && node->events.joined_at == 0) {
        return; /* our join has not found a member yet, although this sender already knows of us */
    }
    struct events *events = &node->events;
    struct hashes our_hashes = {0};
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = {payload, node->max_payload_size, false};
    uint8_t flags = 0;
    uint64_t clock = 0, base = 0;
    uint16_t hash;
    selkie_get_u8(&reader, &flags);
    selkie_get_u64(&reader, &clock);
    selkie_get_u64(&reader, &base);
    if (!selkie_get_u64(&reader, &our_hashes.salt)) {
        return;
    }
    /* P32.23: the sender may be an older member that offers old events to the former process at our address. */
    struct selkie_member sender;
    if (flags == 0 && events_may_ask_older_member(node) && !node_find_active(node, from, &sender)) {
        return;
    }
    const bool is_clock_accepted = events_advance_clock(node, clock);
    /* We have refused the sender's clock if it is implausibly far ahead. Then we ignore the whole Known, except on a
     * strict node, which still fetches the events, because it does not reject events for their times (P42.14). */
    if (!is_clock_accepted && trust_accepts_unsigned(node)) {
        return;
    }
    if (is_clock_accepted && (flags & KNOWN_ANSWER) != 0 && events_is_awaiting_clock(events) &&
        sender_may_give_base(node)) {
        /* P42.15: a peer with credentials may be hostile, so its base counts only up to its own clock. */
        receive_base(node, from, node->peer != NULL ? min_u64(base, clock) : base, (flags & KNOWN_GUESS) != 0);
    }
    if ((flags & (KNOWN_ANSWER | KNOWN_GUESS)) == KNOWN_ANSWER) {
        finish_clock_check(node, from);
    }
    if ((flags & KNOWN_FLOOR) != 0) {
        /* In this answer, the field `base` is the floor, and the salt is the token of our Ask. */
        event_sender_learn_floor(node, from, base, our_hashes.salt);
    }
    for (uint32_t i = 0; i < events->log.count; i++) {
        hashes_add(&our_hashes, short_hash(events->log.events[i]->id, our_hashes.salt));
    }
    selkie_put_u8(&writer, PAYLOAD_WANT);
    selkie_put_u64(&writer, our_hashes.salt);
    size_t space_without_hashes = writer.left;
    while (writer.left >= sizeof hash && selkie_get_u16(&reader, &hash)) { /* the rest waits for the next round */
        if (!hashes_contain(&our_hashes, hash)) {
            selkie_put_u16(&writer, hash);
        }
    }
    if (writer.left < space_without_hashes) {
        events_note_missing(node);
        envelope_send(node, from, payload, (size_t)(writer.next - payload));
    }
}

/* ---- Want and Events ---- */

struct batch {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer;
    size_t sent;
};

static void batch_init(const selkie_node *node, struct batch *batch) {
    batch->writer = (struct selkie_writer){batch->payload, node->max_payload_size, false};
    selkie_put_u8(&batch->writer, PAYLOAD_EVENTS);
}

static void batch_flush(selkie_node *node, const struct selkie_inet *to, struct batch *batch) {
    size_t size = (size_t)(batch->writer.next - batch->payload);
    if (size > 1) {
        envelope_send(node, to, batch->payload, size);
    }
    batch->sent += size;
    batch_init(node, batch);
}

/* P32.20: replies with the unexpired events that have the wanted hashes, the oldest first, up to about REPLY_BYTES_MAX.
 * Each event is preceded by its size in two bytes. One that does not fit into an empty payload is skipped. */
void event_repair_receive_want(selkie_node *node, const struct selkie_inet *from, const unsigned char *bytes,
                               size_t size) {
    struct selkie_reader reader = {bytes + 1, size - 1, false};
    const struct event_log *log = &node->events.log;
    struct hashes wanted = {0};
    struct batch batch = {.sent = 0};
    uint16_t hash;
    selkie_get_u64(&reader, &wanted.salt);
    while (selkie_get_u16(&reader, &hash)) {
        hashes_add(&wanted, hash);
    }
    batch_init(node, &batch);
    for (uint32_t i = 0; i < log->count && batch.sent < REPLY_BYTES_MAX; i++) {
        const struct event *event = log->events[i];
        if (!hashes_contain(&wanted, short_hash(event->id, wanted.salt)) || event->ends_at <= node->now) {
            continue;
        }
        if (batch.writer.left < 2u + event->size) {
            batch_flush(node, from, &batch);
        }
        if (batch.writer.left >= 2u + event->size) {
            selkie_put_u16(&batch.writer, event->size);
            selkie_put(&batch.writer, event->bytes, event->size);
        }
    }
    batch_flush(node, from, &batch);
}

/* Receives the events that our Want has asked for, each preceded by its size. Skips markers, the special events that
 * measure how fast gossip spreads: one that came by repair would distort that measurement. */
void event_repair_receive_events(selkie_node *node, const struct selkie_inet *from, const unsigned char *bytes,
                                 size_t size) {
    (void)from;
    struct selkie_reader reader = {bytes + 1, size - 1, false};
    struct event_header head;
    uint16_t event_size;
    while (selkie_get_u16(&reader, &event_size) && event_size <= reader.left) {
        if (event_head_read(reader.next, event_size, &head) && head.kind != EVENT_KIND_MARKER &&
            events_receive(node, &head, reader.next, event_size) == SELKIE_NEW) {
            node->stats.events_repaired++;
        }
        reader.next += event_size;
        reader.left -= event_size;
    }
}

/* ---- Ask: the clock and the base ---- */

/* Sends an Ask, which says how long ago we joined, so that the receiver can work out our base. If we have our base
 * already, we send 0, as if we had joined just now. No member has joined later than that, so the answer is not marked
 * as a guess for that reason. */
static void send_ask(selkie_node *node, const struct selkie_inet *to) {
    unsigned char payload[1 + 1 + 8];
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, PAYLOAD_ASK);
    selkie_put_u8(&writer, node->events.replays ? ASK_ALL : 0);
    selkie_put_u64(&writer, events_is_awaiting_clock(&node->events) ? node->now - node->events.joined_at : 0);
    node->events.asked_at = node->now;
    envelope_send(node, to, payload, sizeof payload);
}

/* Returns the base for a member that joined at `then`: the highest Lamport time among the events that had arrived by
 * then. It skips events from before our own join, and those whose time we have refused as too high. If the log has no
 * other such event, the result is the highest time that we have evicted, or the time at which we joined. */
static uint64_t base_for_join_at(const selkie_node *node, uint64_t then) {
    const struct events *events = &node->events;
    for (uint32_t i = events->log.count; i > 0 && events->log.events[i - 1]->time > events->joined_time; i--) {
        if (events->log.events[i - 1]->received_at <= then && events->log.events[i - 1]->time <= events->clock) {
            return events->log.events[i - 1]->time;
        }
    }
    return max_u64(max_u64(events->log.watermark_time, events->log.evicted_time), events->joined_time);
}

/* Answers an Ask with Known. The Ask says how long ago its sender joined, and the base in our answer is the Lamport
 * time of the last event from before then. If the Ask is for our floor, only our own events count. Such an Ask also has
 * the generation that we must have, and a token that we send back. */
void event_repair_receive_ask(selkie_node *node, const struct selkie_inet *from, const unsigned char *bytes,
                              size_t size) {
    struct selkie_reader reader = {bytes + 1, size - 1, false};
    uint8_t flags = 0;
    uint64_t since_join_us = 0;
    selkie_get_u8(&reader, &flags);
    if (!selkie_get_u64(&reader, &since_join_us)) {
        return;
    }
    uint64_t asker_joined_at = node->now > since_join_us ? node->now - since_join_us : 0;
    if ((flags & ASK_FLOOR) != 0) { /* P42.22: we cannot speak for a former process at our address */
        uint64_t generation = 0, echo;
        selkie_get_u64(&reader, &generation);
        if (selkie_get_u64(&reader, &echo) && generation == selkie_inet_generation(node_self(node))) {
            send_known(node, from, KNOWN_FLOOR, event_sender_own_floor(node, asker_joined_at), recent_since(node),
                       echo);
        }
        return;
    }
    /* If we joined after the asker, our base may be too high for it. */
    const bool has_joined_earlier = node->events.knows_clock && node->events.joined_at <= asker_joined_at;
    const bool is_authoritative = has_joined_earlier || node->events.is_first;
    const uint8_t answer_flags = is_authoritative ? KNOWN_ANSWER : KNOWN_ANSWER | KNOWN_GUESS;
    const uint64_t since = (flags & ASK_ALL) != 0 ? 0 : recent_since(node);
    send_known(node, from, answer_flags, base_for_join_at(node, asker_joined_at), since, 0);
}

/* ---- Timers ---- */

/* Runs from the timer while we wait for our base. Asks a few members for it; a strict node includes one with an `event`
 * right. If only guesses have arrived after a while, it completes the join with the highest guess. If nothing has
 * arrived, it uses the base 0. */
static void ask_for_base(selkie_node *node) {
    const struct events *events = &node->events;
    struct selkie_inet other = {0};
    const bool accepts_guess = events->first_guess_at != 0 && node->now - events->first_guess_at >= ANSWER_WAIT;
    if (accepts_guess || node->now - max_u64(events->joined_at, events->older.met_at) >= JOIN_WAIT_MAX) {
        events_learn_clock(node, events->highest_guess);
        return;
    }
    if (events->older.met_at != 0) {
        send_ask(node, &events->older.member);
    }
    const bool has_preferred_member = pick_member_with_event_right(node, &other);
    if (has_preferred_member) {
        send_ask(node, &other);
    }
    for (unsigned i = has_preferred_member; i < ASK_MEMBERS && node_pick_active(node, &other); i++) {
        send_ask(node, &other);
    }
    node_lower_deadline(node, DEADLINE_EVENT_REPAIR, node->now + EVENTS_ASK_INTERVAL);
}

/* Sends the Asks of the clock check. The first goes to the member that came up last, whose clock may be ahead.
 * Repetitions also go to random members. We ask only while events wait in our send queue, because only publishing needs
 * a current clock. */
static void check_clock(selkie_node *node) {
    struct clock_check *check = &node->events.clock_check;
    struct selkie_inet other;
    if (!check->is_needed || node->events.queue.count == 0) {
        check->started_at = 0;
        return;
    }
    if (check->started_at == 0) {
        send_ask(node, &check->member);
        check->started_at = node->now;
    } else if (node->now - node->events.asked_at >= EVENTS_ASK_INTERVAL) {
        send_ask(node, &check->member);
        for (unsigned i = 0; i < ASK_MEMBERS && node_pick_active(node, &other); i++) { /* that member may be gone */
            send_ask(node, &other);
        }
    }
}

/* After a sign that we have missed an event, repeatedly asks a random member for its Known. Waiting until a member
 * sends us a Known by itself would take several seconds per attempt, and events are retained for only 20 s. */
static void pull_missing(selkie_node *node) {
    const struct events *events = &node->events;
    struct selkie_inet other;
    if (node->now >= events->pulls_until) { /* P32.21: there was no such sign recently */
        return;
    }
    if (node->now - events->asked_at >= EVENTS_PULL_INTERVAL && node_pick_active(node, &other)) {
        send_ask(node, &other);
    }
    node_lower_deadline(node, DEADLINE_EVENT_REPAIR, node->now + EVENTS_PULL_INTERVAL);
}

/* Sends Known to a random member once per EVENTS_REPAIR_INTERVAL, while we have recent events. With the option
 * replay_events, a node that has just joined also sends Ask, to get the events from before its join. */
static void repair_periodically(selkie_node *node) {
    struct events *events = &node->events;
    struct selkie_inet other;
    bool wants_old_events = events->replays && events->joined_at != 0 && node->now - events->joined_at < REPLAY_US;
    bool has_recent = events->received_at >= recent_since(node);
    if (!wants_old_events && !has_recent) {
        return;
    }
    if (node->now - events->repaired_at >= EVENTS_REPAIR_INTERVAL && node_pick_active(node, &other)) {
        events->repaired_at = node->now;
        if (wants_old_events) {
            send_ask(node, &other);
        }
        if (has_recent) {
            send_known(node, &other, 0, 0, recent_since(node), 0);
        }
    }
    uint64_t next = events->repaired_at + EVENTS_REPAIR_INTERVAL;
    node_lower_deadline(node, DEADLINE_EVENT_REPAIR, next > node->now ? next : node->now + EVENTS_REPAIR_INTERVAL);
}

void event_repair_run(selkie_node *node) {
    if (events_is_awaiting_clock(&node->events)) {
        ask_for_base(node);
    } else {
        check_clock(node);
        pull_missing(node);
        event_senders_ask_again(node);
    }
    repair_periodically(node);
}
