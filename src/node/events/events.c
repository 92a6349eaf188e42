#include "node/events/events.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"
#include "node/members/certified_sender.h"

/* ---- The send queue ---- */

/* The send queue: events that this node has accepted but not yet published. An event gets its Lamport time only when it
 * is published, so it can wait here for any length of time without looking old to the other members.
 *
 * The queue also paces publishing. Members learn of each other's events only after a propagation delay, so all of them
 * may start a burst at once. Each member therefore begins with its share of a budget, and speeds up interval by
 * interval. What they publish before they notice each other then fits into the reserve of the event log. */

#define EVENT_PACING_INTERVAL SELKIE_MS(100)

/* An event before it has a head. */
struct event_draft {
    uint8_t kind;
    uint64_t ends_at; /* as in struct event */
    const void *text; /* name, zero, payload */
    size_t text_size;
    size_t size; /* with the head and the signature, when it was accepted */
};

enum {
    CLUSTER_BUDGET = EVENTS_BYTES / 4,   /* of all members together, in their first interval */
    COST_MIN = EVENTS_BYTES / EVENTS_MAX /* the log also limits the number of events */
};

struct queued_event {
    struct list_link link;
    struct event_draft draft;
    unsigned char text[];
};

/* Appends a copy. Returns false if there is no memory. */
static bool event_queue_push(selkie_node *node, const struct event_draft *draft) {
    struct event_queue *queue = &node->events.queue;
    SELKIE_ASSERT(queue->count < EVENTS_MAX);
    struct queued_event *queued = node_allocate(node, sizeof *queued + draft->text_size);
    if (queued == NULL) {
        return false;
    }
    queued->draft = *draft;
    queued->draft.text = memcpy(queued->text, draft->text, draft->text_size);
    list_append(&queue->list, &queued->link);
    queue->count++;
    queue->bytes += event_log_footprint(draft->size);
    return true;
}

/* Returns the oldest event, which is valid until it is popped, or NULL. */
static const struct event_draft *event_queue_peek(const struct event_queue *queue) {
    return queue->count > 0 ? &LIST_FRONT(&queue->list, struct queued_event, link)->draft : NULL;
}

static void event_queue_pop(selkie_node *node) {
    struct event_queue *queue = &node->events.queue;
    struct queued_event *queued = LIST_POP(&queue->list, struct queued_event, link);
    SELKIE_ASSERT(queue->count > 0);
    queue->count--;
    queue->bytes -= event_log_footprint(queued->draft.size);
    SELKIE_ASSERT(queue->count > 0 || queue->bytes == 0);
    node_release(node, queued, sizeof *queued + queued->draft.text_size);
}

/* In each interval we may spend our share of the cluster's budget, plus what we spent in the previous interval: the
 * other members have seen those events by now. An event passes if any budget is left, even if it costs more, because a
 * share in a large cluster may be smaller than one event. */
bool event_queue_spend_budget(selkie_node *node, size_t size) {
    struct event_queue *queue = &node->events.queue;
    uint64_t elapsed_us = node->now - queue->interval_start;
    if (elapsed_us >= EVENT_PACING_INTERVAL) {
        queue->spent_before = elapsed_us < 2 * EVENT_PACING_INTERVAL ? queue->spent : 0;
        queue->spent = 0;
        queue->interval_start = node->now;
    }
    /* P32.10: all members, including us, get equal shares. */
    size_t share = CLUSTER_BUDGET / (selkie_active_count(node->engine) + 1);
    size_t cost = max_size(event_log_footprint(size), COST_MIN);
    if (queue->spent >= share + queue->spent_before) {
        return false;
    }
    queue->spent += cost;
    return true;
}

static void event_queue_free(selkie_node *node) {
    while (node->events.queue.count > 0) {
        event_queue_pop(node);
    }
}

#define ORDER_WAIT SELKIE_S(1)             /* how long an event waits for missing predecessors */
#define PULL_TIME SELKIE_S(3)              /* how long to pull after a sign of a missed event */
#define OWN_PAUSE_MIN SELKIE_S(2)          /* after a pause of this length, the clock may be behind */
#define FOUNDER_DOUBT SELKIE_S(60)         /* how long after its first member a founder asks older members */
#define CLOCK_STEP_MAX (UINT64_C(1) << 20) /* the clock may advance this far at any time, */
#define CLOCK_LEAP_MAX (UINT64_C(1) << 48) /* and this far once per CLOCK_LEAP_INTERVAL */
#define CLOCK_LEAP_INTERVAL SELKIE_S(600)
#define CLOCK_CEILING (UINT64_C(1) << 60) /* with credentials, plus the wall clock */

enum { BACKLOG_COUNT_MAX = 512, BACKLOG_BYTES_MAX = 65536 }; /* what gossip spreads in about a second */

/* ---- Validation ---- */

/* Returns false for a malformed event or query. Other kinds are not checked. Sets *lifetime_us to the lifetime of a
 * query, and to NEVER for all other kinds. */
static bool validate_event_body(const struct event_header *head, uint64_t *lifetime_us) {
    const char *name = (const char *)head->text;
    *lifetime_us = NEVER;
    if (head->kind > EVENT_KIND_QUERY) {
        return true;
    }
    if (head->text_size == 0 || name[0] == '\0' || memchr(name, '\0', head->text_size) == NULL || !tags_is_name(name)) {
        return false;
    }
    struct query_header query;
    if (head->kind == EVENT_KIND_PLAIN) {
        return true;
    }
    if (!event_head_read_query(head->text, head->text_size, &query)) {
        return false;
    }
    *lifetime_us = SELKIE_MS(query.lifetime_ms);
    return true;
}

static uint64_t expiry_of(const selkie_node *node, uint64_t lifetime_us) {
    return lifetime_us == NEVER ? NEVER : node->now + lifetime_us;
}

/* ---- Scheduling repair ---- */

static void schedule_repair(selkie_node *node) {
    node_lower_deadline(node, DEADLINE_EVENT_REPAIR, node->now + EVENTS_REPAIR_INTERVAL);
}

static void schedule_ask(selkie_node *node) {
    uint64_t next = node->events.asked_at + EVENTS_ASK_INTERVAL;
    node_lower_deadline(node, DEADLINE_EVENT_REPAIR, max_u64(next, node->now));
}

void events_note_missing(selkie_node *node) {
    node->events.pulls_until = node->now + PULL_TIME;
    node_lower_deadline(node, DEADLINE_EVENT_REPAIR, node->now + EVENTS_PULL_INTERVAL);
}

/* ---- Receiving ---- */

static bool is_alone(const selkie_node *node) {
    return selkie_active_count(node->engine) == 0;
}

/* Returns true if this is a strict node, and a received Lamport time is too high for it to accept: above our clock, and
 * above a ceiling that rises with the wall-clock time in microseconds (P42.14). */
static bool is_out_of_reach(const selkie_node *node, uint64_t time) {
    return !trust_accepts_unsigned(node) && time > node->events.clock &&
           time > CLOCK_CEILING + node_date(node, node->now) * 1000;
}

/* Returns true if an event with this Lamport time may have been sent before we joined. That is so if the time is at or
 * below our base. It is also so if the time is implausibly high, because our base says nothing about such a clock. */
static bool may_predate_join(const selkie_node *node, uint64_t time) {
    return (node->events.knows_clock && time <= node->events.base) || is_out_of_reach(node, time);
}

/* Call it after holding back an event. Makes the timer ask senders for their floors for a while, because the sender's
 * answer may show that the event is new (P32.25). */
static void schedule_floor_asks(selkie_node *node) {
    node->events.asks_floors_until = node->now + EVENT_RETENTION;
    node_lower_deadline(node, DEADLINE_EVENT_REPAIR, node->now + EVENTS_PULL_INTERVAL);
}

/* Returns the index of the watermark for the event's signer: a hash of its certified name, or 0 if it is unsigned. */
static uint8_t signer_bucket(const struct event_header *head) {
    const char *name = head->certificate.name;
    return name != NULL ? (uint8_t)(1 + certified_name_hash(name) % (SIGNER_BUCKETS - 1)) : 0;
}

/* Advances our Lamport clock to a received time. Returns false if we refuse that time as too far ahead.
 *
 * A hostile member could move the clock to its maximum, after which no event can be sent. So large leaps are limited in
 * size and in rate, and reaching the maximum would take a year. After a leap that is too large, our clock advances by
 * the largest allowed leap, so it catches up in steps. A joining node has no clock yet, and accepts any time.
 *
 * A strict node does not limit leaps, because a hostile member could use up the allowed ones, and so keep clocks apart
 * forever. It accepts any time up to a ceiling that rises with the wall clock instead (P42.14). */
bool events_advance_clock(selkie_node *node, uint64_t clock) {
    struct events *events = &node->events;
    uint64_t ahead = clock > events->clock ? clock - events->clock : 0;
    if (!trust_accepts_unsigned(node)) {
        if (is_out_of_reach(node, clock)) {
            return false;
        }
        events->clock += ahead;
        return true;
    }
    if (ahead > CLOCK_STEP_MAX && events->knows_clock) {
        if (events->leapt_at != 0 && node->now - events->leapt_at < CLOCK_LEAP_INTERVAL) { /* P32.16: too soon */
            return false;
        }
        events->leapt_at = node->now;
        if (ahead > CLOCK_LEAP_MAX) {
            events->clock += CLOCK_LEAP_MAX;
            return false;
        }
    }
    events->clock += ahead;
    return true;
}

/* Decides whether a received event is new and allowed, and then advances our clock to it. Sets event->is_confirmed.
 * Returns SELKIE_NEW to accept the event, SELKIE_KNOWN to drop it, or SELKIE_REFUSED to drop the rest of its packet
 * too. P42.8: most copies are duplicates, so we look for those before we verify the signature. */
static enum selkie_verdict admit_event(selkie_node *node, struct event_header *head, struct event *event,
                                       const void *bytes, size_t size) {
    const struct events *events = &node->events;
    if (event_log_contains(&events->log, event)) { /* P32.13: only the first copy counts */
        return SELKIE_KNOWN;
    }
    const bool may_be_evicted = event_log_is_below_watermark(&events->log, event);
    /* The event may be old because we may have evicted it, or because it may predate our join. Its sender can confirm
     * that it is new. In the first case only a strict node asks the sender, and other nodes drop the event. */
    const bool needs_confirmation = may_be_evicted ? !trust_accepts_unsigned(node) : may_predate_join(node, head->time);
    if (needs_confirmation) {
        event->is_confirmed = event_sender_confirms(node, head);
    }
    if (may_be_evicted && !event->is_confirmed) {
        return SELKIE_KNOWN;
    }
    const enum selkie_verdict verdict = event_verify(node, head, bytes, size);
    if (verdict != SELKIE_NEW) {
        return verdict;
    }
    if (!event_quota_spend(node, event_signer(head), size)) {
        problem_report(node, PROBLEM_NOT_ALLOWED, NULL, "a member without an event right sends too many queries");
        return SELKIE_KNOWN;
    }
    const bool is_time_accepted = events_advance_clock(node, head->time);
    if (!is_time_accepted && trust_accepts_unsigned(node)) { /* a strict node keeps the event anyway */
        return SELKIE_REFUSED;
    }
    return SELKIE_NEW;
}

/* Adds a new event to the log, from which it is delivered later. Returns SELKIE_NEW if it should be forwarded. An event
 * that may predate our join is held back: it is logged as already delivered, with the arrival time 0. */
enum selkie_verdict events_receive(selkie_node *node, struct event_header *head, const void *bytes, size_t size) {
    struct events *events = &node->events;
    uint64_t lifetime_us;
    if (!validate_event_body(head, &lifetime_us)) { /* P32.4: a malformed event is ignored */
        return SELKIE_REFUSED;
    }
    if (!trust_accepts_unsigned(node) && !events->knows_clock && events->joined_at == 0 && is_alone(node)) {
        /* P32.23: this strict node is joining, and has seen no member yet. So the event may have been meant for a
         * former process at our address. */
        return SELKIE_KNOWN;
    }
    struct event event = {.time = head->time, .id = head->id, .size = (uint16_t)size, .signer = signer_bucket(head)};
    const enum selkie_verdict verdict = admit_event(node, head, &event, bytes, size);
    if (verdict != SELKIE_NEW) {
        return verdict;
    }
    bool is_held_back = may_predate_join(node, head->time) && !event.is_confirmed;
    event.delivered = is_held_back;
    event.authority = head->certificate.authority;
    event.received_at = is_held_back ? 0 : node->now;
    event.ends_at = expiry_of(node, lifetime_us);
    enum event_added added = event_log_add(node, &event, bytes);
    if (added == EVENT_NO_MEMORY) {
        problem_report(node, PROBLEM_MEMORY, NULL, "an event has to be received again");
        events_note_missing(node);
    }
    if (added != EVENT_ADDED) {
        return SELKIE_KNOWN;
    }
    snapshot_change_clock(node);
    if (is_held_back) {
        schedule_floor_asks(node);
    }
    /* Repair sends our clock to other members. P42.15: so a strict node starts repair even for an event that it holds
     * back, because the event's sender may have a clock that is behind. */
    if (!is_held_back || !trust_accepts_unsigned(node)) {
        events->received_at = node->now;
        schedule_repair(node);
    }
    return SELKIE_NEW;
}

/* ---- Sending ---- */

/* Returns false if the log cannot take `count` more events. A lone member need not retain events for repair. */
static bool make_log_space(selkie_node *node, uint32_t count, size_t bytes) {
    return event_log_make_space(node, count, bytes, is_alone(node) ? 0 : EVENT_RETENTION);
}

/* Every member forwards every event, so our own backlog shows the load of the whole cluster. */
static bool is_gossip_congested(const selkie_node *node) {
    uint32_t count = selkie_broadcasts_backlog(node->engine);
    return count >= BACKLOG_COUNT_MAX || (count > 0 && node->events.backlog_bytes >= BACKLOG_BYTES_MAX);
}

/* Requires a clock check before our next event if the host has not called the node for OWN_PAUSE_MIN, because we may
 * have missed events meanwhile. node->last is the time of the previous call. Every call ends in events_next, which runs
 * this function, so no pause goes unnoticed. An unnecessary check delays the next event by one round trip. */
static void notice_own_pause(selkie_node *node) {
    if (node->last != NEVER && node->now - node->last >= OWN_PAUSE_MIN) {
        node->events.clock_check.is_needed = true;
    }
}

bool events_is_clock_check_overdue(const selkie_node *node) {
    const struct clock_check *check = &node->events.clock_check;
    return check->started_at != 0 && node->now - check->started_at >= EVENTS_ASK_INTERVAL;
}

/* Returns true while an event has to wait for the clock check. A query stops waiting once the check is overdue, because
 * a node that is cut off must still answer its own query. If members then ignore the query, the asker notices that they
 * are silent. */
static bool waits_for_clock(const selkie_node *node, const struct event_draft *draft) {
    return node->events.clock_check.is_needed &&
           !(draft->kind == EVENT_KIND_QUERY && events_is_clock_check_overdue(node));
}

/* Returns true if an event may be published now. If it has to wait for a clock check or for gossip, this also schedules
 * that work. The event is charged to the pacing budget, unless we are alone or have announced our leave. After that
 * announcement there is no later chance to publish, so the event needs only space in the log. */
static bool prepare_to_publish(selkie_node *node, const struct event_draft *draft) {
    bool is_last_chance = node_is_leaving(node) && !node->leave.delays_announcement;
    if (events_is_awaiting_clock(&node->events) && !is_last_chance) {
        return false;
    }
    if (!make_log_space(node, 1, event_log_footprint(draft->size))) { /* P32.8: repair needs it in the log */
        return false;
    }
    if (is_alone(node) && node_is_joining(node) && draft->kind == EVENT_KIND_PLAIN && !is_last_chance) {
        return false; /* there is nobody to gossip to yet, and we may exit before repair spreads the event */
    }
    if (is_alone(node) || is_last_chance) {
        return true;
    }
    if (waits_for_clock(node, draft)) { /* P32.9: members would ignore an event whose time is too low */
        schedule_ask(node);
        return false;
    }
    if (is_gossip_congested(node)) { /* P32.10: let the backlog of gossip drain first */
        node_lower_deadline(node, DEADLINE_EVENT_GOSSIP, node->now + EVENT_PACING_INTERVAL);
        return false;
    }
    return event_queue_spend_budget(node, draft->size);
}

/* Assigns the next Lamport time to an event, and starts gossiping it. Returns false if out of memory. */
static bool publish(selkie_node *node, const struct event_draft *draft) {
    struct events *events = &node->events;
    unsigned char bytes[EVENT_MAX];
    struct event_header head = {.kind = draft->kind,
                                .time = events->clock + 1,
                                .sender = *node_self(node),
                                .text = draft->text,
                                .text_size = draft->text_size};
    const size_t size = event_encode(node, bytes, &head);
    const struct event event = {.time = head.time,
                                .id = head.id,
                                .received_at = node->now,
                                .ends_at = draft->ends_at,
                                .authority = head.certificate.authority,
                                .is_own = true,
                                .is_confirmed = true,
                                .signer = signer_bucket(&head),
                                .size = (uint16_t)size};
    if (event_log_add(node, &event, bytes) != EVENT_ADDED) {
        return false;
    }
    events->clock++; /* P32.7: our clock is now the event's time */
    events->received_at = node->now;
    events->published_at = node->now;
    node->stats.events_sent++;
    snapshot_change_clock(node);
    if (!is_alone(node)) { /* if the engine refuses the broadcast, repair spreads the event */
        node_check(node, selkie_add_broadcast(node->engine, bytes, event.size, EVENT_PRIORITY));
        schedule_repair(node);
    }
    return true;
}

/* Returns 0, or the error for an event that our credential does not allow, or that does not fit with it. */
static int validate_draft(selkie_node *node, const struct event_draft *draft) {
    const size_t limit = min_size(selkie_broadcast_limit(node->engine), EVENT_MAX);
    const int error = event_require_right(node, draft->kind, draft->text);
    if (error != 0) {
        return error;
    }
    /* P32.5: an event must fit into one datagram, with its header and any signature. */
    return event_size_for(node, draft->text_size) > limit ? SELKIE_NODE_E_EVENT_TOO_LARGE : 0;
}

/* Returns false if the event has to stay in the queue. */
static bool try_to_publish(selkie_node *node, const struct event_draft *draft) {
    return prepare_to_publish(node, draft) && publish(node, draft);
}

/* Publishes the queued events in order. If one has to wait, sets the deadline to the next pacing interval. Drops an
 * event that our credential no longer allows. Also drops a query that has timed out in the queue, because nobody is
 * waiting for its answers. */
static void publish_queued(selkie_node *node) {
    const struct event_draft *draft;
    while ((draft = event_queue_peek(&node->events.queue)) != NULL) {
        if (validate_draft(node, draft) != 0) { /* the credential has changed */
            node->stats.events_dropped++;
        } else if (draft->ends_at > node->now && !try_to_publish(node, draft)) {
            uint64_t interval_ends = node->events.queue.interval_start + EVENT_PACING_INTERVAL;
            node_lower_deadline(node, DEADLINE_ORDER,
                                interval_ends > node->now ? interval_ends : node->now + EVENT_PACING_INTERVAL);
            return;
        }
        event_queue_pop(node);
    }
}

/* Returns true while our events are queued or being gossiped. Gossip sends new events first, so 2 s after our last
 * event the backlog holds only events of other members. */
bool events_are_in_flight(const selkie_node *node) {
    const struct events *events = &node->events;
    bool is_gossiping = events->published_at != 0 && node->now - events->published_at < SELKIE_S(2) &&
                        node->deadlines[DEADLINE_EVENT_GOSSIP] != NEVER;
    return !is_alone(node) && (events->queue.count > 0 || is_gossiping);
}

/* Publishes the event at once if possible, and queues it otherwise. `text` is its name, a zero and its payload. Returns
 * BUSY if the log is full, or if we have no `event` right and have used up the quota for such members. */
int events_send(selkie_node *node, enum event_kind kind, const void *text, size_t size, uint64_t lifetime_us) {
    const struct event_queue *queue = &node->events.queue;
    const struct event_draft draft = {.kind = (uint8_t)kind,
                                      .ends_at = expiry_of(node, lifetime_us),
                                      .text = text,
                                      .text_size = size,
                                      .size = event_size_for(node, size)};
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    const int error = validate_draft(node, &draft);
    if (error != 0) {
        return error;
    }
    /* P32.6: we accept an event only if the log could hold it together with all queued events. */
    if (!make_log_space(node, queue->count + 1, queue->bytes + event_log_footprint(draft.size))) {
        return SELKIE_NODE_E_BUSY;
    }
    if (!event_quota_spend(node, trust_own(node), draft.size)) {
        return SELKIE_NODE_E_BUSY;
    }
    notice_own_pause(node);
    /* The event is published at once only if it overtakes no queued event. */
    bool may_publish_now = queue->count == 0 && prepare_to_publish(node, &draft);
    bool is_accepted = may_publish_now ? publish(node, &draft) : event_queue_push(node, &draft);
    return is_accepted ? 0 : SELKIE_NODE_E_NO_MEMORY;
}

/* Publishes an empty event if the clock is still 0. No host gets that event, so it does not matter if members ignore
 * it. */
bool events_start_clock(selkie_node *node) {
    const struct event_draft empty = {.kind = EVENT_KIND_EMPTY, .ends_at = NEVER, .text = ""};
    return node->events.clock > 0 || publish(node, &empty);
}

int events_send_plain(selkie_node *node, const char *name, const void *payload, size_t size) {
    unsigned char text[1 + EVENT_TEXT_MAX];
    size_t length = strlen(name);
    if (length == 0 || !tags_is_name(name)) {
        return SELKIE_NODE_E_INVALID;
    }
    if (size > EVENT_TEXT_MAX - length) {
        return SELKIE_NODE_E_EVENT_TOO_LARGE;
    }
    memcpy(text, name, length + 1);
    if (size > 0) {
        memcpy(text + length + 1, payload, size);
    }
    const int error = events_send(node, EVENT_KIND_PLAIN, text, length + 1 + size, NEVER);
    if (error == 0) {
        node->joining.has_sent_to_all = true;
    }
    return error;
}

/* ---- Joining ---- */

void events_init(selkie_node *node, uint64_t clock, bool replay) {
    struct events *events = &node->events;
    events->clock = events->base = events->joined_time = events->delivered_time = clock;
    events->replays = replay;
    events->is_first = node->snapshot.count == 0;
}

void events_start_join(selkie_node *node) {
    if (is_alone(node)) {
        node->events.knows_clock = node->events.is_first = false;
        node->events.joined_at = node->events.first_guess_at = node->events.highest_guess = 0;
        node->events.older = (struct older_member){0};
    }
}

bool events_is_awaiting_clock(const struct events *events) {
    return events->joined_at != 0 && !events->knows_clock;
}

/* Completes the join with `base`, which the other members have told us. Our own base stays as it is if our snapshot had
 * a higher clock, or with the option replay_events. Events that arrived during the join and are at or below our base
 * are held back: they are marked as delivered, with the arrival time 0. */
void events_learn_clock(selkie_node *node, uint64_t base) {
    struct events *events = &node->events;
    events->knows_clock = true;
    events->older.met_at = 0;
    events->joined_time = max_u64(events->joined_time, base);
    if (!events->replays && base > events->base) { /* P32.23: old events are delivered only with replay_events */
        events->base = base;
    }
    events->delivered_time = max_u64(events->delivered_time, events->base);
    event_senders_forget_floors(node); /* only a new answer releases the events that we hold back below */
    for (uint32_t i = 0; i < events->log.count && events->log.events[i]->time <= events->base; i++) {
        if (!events->log.events[i]->delivered) {
            schedule_floor_asks(node);
            events->log.events[i]->received_at = 0;
            event_log_mark_delivered(&events->log, events->log.events[i]);
        }
    }
    /* P32.25: our base is above the clocks of the other members, so their next events would look old to us. An empty
     * event from us raises their clocks. */
    if (events->base > base) {
        (void)events_send(node, EVENT_KIND_EMPTY, "", 0, NEVER);
    }
}

bool events_may_ask_older_member(const selkie_node *node) {
    const struct events *events = &node->events;
    const bool is_in_first_minute = events->joined_at == 0 || node->now - events->joined_at < FOUNDER_DOUBT;
    return events->is_first && !events->older.has_given_base && is_in_first_minute;
}

/* P32.23: a node without seeds may have restarted in a running cluster, and a newcomer may only have found it first. So
 * when a member that started earlier comes up, this starts to wait for the base again. */
static void await_base_from_older_member(selkie_node *node, const struct selkie_inet *member) {
    struct events *events = &node->events;
    struct older_member *older = &events->older;
    const struct selkie_inet *oldest = older->met_at != 0 ? &older->member : node_self(node);
    if (!events_may_ask_older_member(node) || selkie_inet_generation(member) >= selkie_inet_generation(oldest)) {
        return;
    }
    older->member = *member;
    if (older->met_at == 0) {
        older->met_at = node->now;
    }
    events->knows_clock = false;
}

/* Reacts to a change of a member. If the member returns, repair must also offer the events from its absence. If it may
 * have a later clock than ours, we need a clock check. If it is the first member that we see, we start asking for the
 * cluster's clock. Its row says since when the member had been silent. */
void events_notify(selkie_node *node, const struct selkie_notification *notification) {
    struct events *events = &node->events;
    const struct member_row *row = rows_at(node, notification->member.slot);
    if (notification->kind == SELKIE_NOTIFY_MEMBER_UP && row != NULL && row->silent_since != 0) {
        /* A member is back, so repair looks further back by the time that it was away. */
        uint64_t absence_us = node->now - row->silent_since;
        if (absence_us > events->absence_us || node->now >= events->absence_until) {
            events->absence_us = absence_us;
        }
        events->absence_until = node->now + EVENT_RETENTION;
        schedule_repair(node);
    }
    /* A member that has come up, restarted or refuted a suspicion may have a clock that is ahead of ours. */
    if (notification->kind == SELKIE_NOTIFY_MEMBER_UP || notification->kind == SELKIE_NOTIFY_RENAME ||
        notification->kind == SELKIE_NOTIFY_MEMBER_REFUTED) {
        events->clock_check.is_needed = true;
        events->clock_check.member = node_identity_of(&notification->member);
    }
    if (notification->kind == SELKIE_NOTIFY_MEMBER_UP) {
        const struct selkie_inet member = node_identity_of(&notification->member);
        await_base_from_older_member(node, &member);
    }
    /* We have seen our first member, so we now ask for the cluster's clock. */
    if (notification->kind == SELKIE_NOTIFY_ACTIVE && !events->knows_clock && events->joined_at == 0) {
        events->joined_at = node->now;
    }
    if (events_is_awaiting_clock(events)) {
        schedule_ask(node);
    }
}

/* ---- Delivery ---- */

void events_deliver(selkie_node *node, const struct event_header *head) {
    const char *name = (const char *)head->text;
    size_t name_size = strlen(name) + 1;
    const struct certified_sender sender = certified_sender_of(node, event_signer(head), &head->sender);
    const struct selkie_node_event delivered = {.struct_size = sizeof delivered,
                                                .name = name,
                                                .payload = name + name_size,
                                                .payload_size = head->text_size - name_size,
                                                .sender = head->sender,
                                                .time = head->time,
                                                .certified_name = certified_sender_name(&sender)};
    node->stats.events_told++;
    if (node->host.event != NULL) {
        node->host.event(node->host.ctx, &delivered);
    }
}

/* Takes the first undelivered event of the log. If its time leaves a gap after the last delivered time, it waits up to
 * ORDER_WAIT for the missing events. After that it is delivered anyway, and we ask other members for what we have
 * missed. */
bool events_next(selkie_node *node, struct event_copy *next) {
    struct events *events = &node->events;
    node->deadlines[DEADLINE_ORDER] = NEVER;
    notice_own_pause(node);
    publish_queued(node);
    if (events_is_awaiting_clock(events)) {
        return false;
    }
    struct event *event = event_log_next_undelivered(&events->log);
    if (event == NULL) {
        return false;
    }
    /* P42.14: the time is above our clock only if we have refused it as too high. Such an event does not wait for
     * earlier events, and does not raise `delivered_time`. */
    const bool is_ordered = event->time <= events->clock;
    bool follows_gap = is_ordered && event->time > events->delivered_time + 1;
    /* P32.17: events before this one may be missing, so it waits a while for them. */
    if (follows_gap && node->now - event_log_waiting_since(event) < ORDER_WAIT) {
        node_lower_deadline(node, DEADLINE_ORDER, event_log_waiting_since(event) + ORDER_WAIT);
        return false;
    }
    if (follows_gap) {
        events_note_missing(node);
    }
    if (is_ordered) {
        events->delivered_time = max_u64(events->delivered_time, event->time);
    }
    event_log_mark_delivered(&events->log, event);
    next->ends_at = event->ends_at;
    memcpy(next->bytes, event->bytes, event->size);
    if (!event_head_read_fields(next->bytes, event->size, &next->head)) {
        return false;
    }
    next->head.certificate.authority = event->authority;
    /* Terminate the text with a zero. In a signed event the zero overwrites the first byte of the certificate, its
     * version. That is harmless, because the certificate is already parsed. */
    const size_t text_end = (size_t)(next->head.text - next->bytes) + next->head.text_size;
    next->bytes[text_end] = '\0';
    return true;
}

void events_free(selkie_node *node) {
    event_queue_free(node);
    event_log_free(node);
}
