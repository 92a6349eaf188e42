#include "node/events.h"

#include <string.h>

#include "node/query_text.h"
#include "node/state.h"
#include "node/tags.h"

#define ORDER_WAIT SELKIE_S(1)             /* so long an event waits for those before it */
#define REPAIR_TIME SELKIE_S(20)           /* so long each event has to be remembered for others */
#define CLOCK_STEP_MAX (UINT64_C(1) << 20) /* the clock goes on by so much at any time, */
#define CLOCK_LEAP_MAX (UINT64_C(1) << 48) /* and by so much after each pause */
#define CLOCK_LEAP_PAUSE SELKIE_S(600)

/* ---- Bytes ---- */

/* Returns true if this is an event as we know it. */
static bool is_valid(const struct event_head *head, uint64_t *lifetime_us) {
    const char *name = (const char *)head->text;
    *lifetime_us = NEVER;
    if (head->kind > EVENT_KIND_QUERY) {
        return true;
    }
    if (head->text_size == 0 || name[0] == '\0' || memchr(name, '\0', head->text_size) == NULL || !tags_is_name(name)) {
        return false;
    }
    struct query_text query;
    if (head->kind == EVENT_KIND_PLAIN) {
        return true;
    }
    if (!query_text_read(&query, head->text, head->text_size)) {
        return false;
    }
    *lifetime_us = SELKIE_MS(query.lifetime_ms);
    return true;
}

static uint64_t end_of(const selkie_node *node, uint64_t lifetime_us) {
    return lifetime_us == NEVER ? NEVER : node->now + lifetime_us;
}

/* ---- When events are compared with those of other members ---- */

static void compare_soon(selkie_node *node) {
    node_lower_deadline(node, DEADLINE_COMPARE, node->now + EVENTS_COMPARE_PAUSE);
}

static void ask_soon(selkie_node *node) {
    uint64_t next = node->events.asked_at + EVENTS_ASK_PAUSE;
    node_lower_deadline(node, DEADLINE_COMPARE, next > node->now ? next : node->now);
}

/* ---- Hearing ---- */

/* A member that lies could move the clock to its end, after which there are no events. With rare leaps that takes a
 * year. Others follow somebody whose clock is far ahead as fast as it got there. Who just joined has no clock yet. */
bool events_advance(selkie_node *node, uint64_t clock) {
    struct events *events = &node->events;
    uint64_t ahead = clock > events->clock ? clock - events->clock : 0;
    if (ahead > CLOCK_STEP_MAX && events->knows_clock) {
        if (events->leapt_at != 0 && node->now - events->leapt_at < CLOCK_LEAP_PAUSE) {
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

enum selkie_verdict events_hear(selkie_node *node, const struct event_head *head, const void *bytes, size_t size) {
    struct events *events = &node->events;
    struct event *added;
    uint64_t lifetime_us;
    if (!is_valid(head, &lifetime_us) || !events_advance(node, head->time)) {
        return SELKIE_REFUSED;
    }
    bool is_old = events->knows_clock && head->time <= events->base;
    struct event event = {.time = head->time, .id = head->id, .size = (uint16_t)size, .told = is_old};
    event.heard_at = is_old ? 0 : node->now;
    event.ends_at = end_of(node, lifetime_us);
    enum event_news news = event_log_add(node, &event, bytes, &added);
    if (news == EVENT_NO_MEMORY) {
        problem_report(node, PROBLEM_MEMORY, NULL, "an event is ignored");
    }
    if (news != EVENT_NEW) {
        return SELKIE_KNOWN;
    }
    snapshot_change(node, false);
    if (!is_old) {
        events->heard_at = node->now;
        compare_soon(node);
    }
    return SELKIE_NEW;
}

/* ---- Sending ---- */

static int send_now(selkie_node *node, enum event_kind kind, const void *text, size_t size, uint64_t lifetime_us) {
    struct events *events = &node->events;
    unsigned char bytes[EVENT_MAX];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    struct event *added;
    bool alone = selkie_active_count(node->engine) == 0;
    uint64_t id = event_head_put(&writer, kind, events->clock + 1, node_self(node));
    selkie_put(&writer, text, size);
    size = sizeof bytes - writer.left;
    if (writer.failed || size > selkie_broadcast_limit(node->engine)) {
        return SELKIE_NODE_E_EVENT_TOO_LARGE;
    }
    if (!alone && event_log_is_busy(&events->log, size, node->now - REPAIR_TIME)) {
        return SELKIE_NODE_E_BUSY;
    }
    struct event event = {.time = events->clock + 1,
                          .id = id,
                          .heard_at = node->now,
                          .ends_at = end_of(node, lifetime_us),
                          .size = (uint16_t)size};
    if (event_log_add(node, &event, bytes, &added) != EVENT_NEW) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    events->clock++;
    events->heard_at = node->now;
    node->stats.events_sent++;
    snapshot_change(node, false);
    if (!alone) {
        int error = selkie_add_broadcast(node->engine, bytes, size, EVENT_PRIORITY); /* FULL: others ask for it */
        node_check(node, error);
        compare_soon(node);
    }
    return 0;
}

static int keep_waiting(selkie_node *node, enum event_kind kind, const void *text, size_t size, uint64_t lifetime_us) {
    struct events *events = &node->events;
    if (events->waiting_count == EVENTS_WAITING_MAX) {
        return SELKIE_NODE_E_BUSY;
    }
    struct waiting *waiting = node_allocate(node, sizeof *waiting + size);
    if (waiting == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    waiting->next = NULL;
    waiting->kind = (uint8_t)kind;
    waiting->lifetime_us = lifetime_us;
    waiting->size = (uint16_t)size;
    memcpy(waiting->text, text, size);
    *events->waiting_end = waiting;
    events->waiting_end = &waiting->next;
    events->waiting_count++;
    return 0;
}

static bool take_waiting(selkie_node *node, bool send) {
    struct events *events = &node->events;
    struct waiting *waiting = events->waiting;
    if (waiting == NULL) {
        return false;
    }
    events->waiting = waiting->next;
    events->waiting_count--;
    if (events->waiting == NULL) {
        events->waiting_end = &events->waiting;
    }
    if (send && send_now(node, waiting->kind, waiting->text, waiting->size, waiting->lifetime_us) != 0) {
        node->stats.events_dropped++;
    }
    node_release(node, waiting, sizeof *waiting + waiting->size);
    return true;
}

int events_send(selkie_node *node, enum event_kind kind, const void *text, size_t size, uint64_t lifetime_us) {
    if (node->leave.begun) {
        return SELKIE_NODE_E_LEAVING;
    }
    return events_are_arriving(&node->events) ? keep_waiting(node, kind, text, size, lifetime_us)
                                              : send_now(node, kind, text, size, lifetime_us);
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
    return events_send(node, EVENT_KIND_PLAIN, text, length + 1 + size, NEVER);
}

/* ---- Arriving ---- */

void events_begin(selkie_node *node, uint64_t clock, bool replay) {
    struct events *events = &node->events;
    events->clock = events->base = events->old = events->told_time = clock;
    events->replays = replay;
    events->knows_clock = node->snapshot.count == 0;
    events->waiting_end = &events->waiting;
}

void events_arrive(selkie_node *node) {
    if (selkie_active_count(node->engine) == 0) {
        node->events.knows_clock = false;
        node->events.joined_at = node->events.answered_at = node->events.answered_base = 0;
    }
}

bool events_are_arriving(const struct events *events) {
    return events->joined_at != 0 && !events->knows_clock;
}

void events_learn_clock(selkie_node *node, uint64_t base) {
    struct events *events = &node->events;
    events->knows_clock = true;
    events->old = base > events->old ? base : events->old;
    if (!events->replays && base > events->base) {
        events->base = base;
    }
    if (events->told_time < events->base) {
        events->told_time = events->base;
    }
    for (uint32_t i = 0; i < events->log.count && events->log.events[i]->time <= events->base; i++) {
        if (!events->log.events[i]->told) {
            events->log.events[i]->heard_at = 0;
            event_log_tell(&events->log, events->log.events[i]);
        }
    }
}

void events_notify(selkie_node *node, const struct selkie_notification *notification) {
    struct events *events = &node->events;
    const struct contact *contact = contacts_find(&node->contacts, notification->member.slot);
    if (notification->kind == SELKIE_NOTIFY_MEMBER_UP && contact != NULL && contact->silent_since != 0) {
        uint64_t absence_us = node->now - contact->silent_since;
        if (absence_us > events->absence_us || node->now >= events->absence_until) {
            events->absence_us = absence_us;
        }
        events->absence_until = node->now + REPAIR_TIME;
        compare_soon(node);
    }
    if (notification->kind == SELKIE_NOTIFY_ACTIVE && !events->knows_clock && events->joined_at == 0) {
        events->joined_at = node->now;
    }
    if (events_are_arriving(events)) {
        ask_soon(node);
    }
}

/* ---- Telling ---- */

void events_tell(selkie_node *node, const struct event_head *head) {
    const char *name = (const char *)head->text;
    size_t skipped = strlen(name) + 1;
    const struct selkie_node_event told = {.struct_size = sizeof told,
                                           .name = name,
                                           .payload = name + skipped,
                                           .payload_size = head->text_size - skipped,
                                           .sender = head->sender,
                                           .time = head->time};
    node->stats.events_told++;
    if (node->host.event != NULL) {
        node->host.event(node->host.ctx, &told);
    }
}

bool events_next(selkie_node *node, struct event_copy *next) {
    struct events *events = &node->events;
    node->deadlines[DEADLINE_ORDER] = NEVER;
    if (events_are_arriving(events)) {
        return false;
    }
    while (take_waiting(node, true)) {
    }
    struct event *event = event_log_untold(&events->log);
    if (event == NULL) {
        return false;
    }
    if (event->time > events->told_time + 1 && node->now - event->heard_at < ORDER_WAIT) {
        node->deadlines[DEADLINE_ORDER] = event->heard_at + ORDER_WAIT;
        return false;
    }
    if (event->time > events->told_time) {
        events->told_time = event->time;
    }
    event_log_tell(&events->log, event);
    next->ends_at = event->ends_at;
    memcpy(next->bytes, event->bytes, event->size + 1u);
    return event_head_read(next->bytes, event->size, &next->head);
}

void events_free(selkie_node *node) {
    while (take_waiting(node, false)) {
    }
    event_log_free(node);
}
