#include "node/events/log.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

enum { SLOTS_FIRST = 16, LIMIT_COUNT = 2 * EVENTS_MAX, LIMIT_BYTES = 2 * EVENTS_BYTES }; /* with the reserve */

enum { EVENT_OVERHEAD = 41 }; /* P32.6: what an event counts against the capacity beyond its size */

static bool is_before(uint64_t time, uint64_t id, uint64_t other_time, uint64_t other_id) {
    return time != other_time ? time < other_time : id < other_id;
}

/* Returns the index at which an event is, or would be inserted. */
static uint32_t index_of(const struct event_log *log, const struct event *event) {
    uint32_t begin = 0, end = log->count;
    while (begin < end) {
        uint32_t middle = begin + (end - begin) / 2;
        if (is_before(log->events[middle]->time, log->events[middle]->id, event->time, event->id)) {
            begin = middle + 1;
        } else {
            end = middle;
        }
    }
    return begin;
}

static bool is_above_watermark(const struct event_log *log, const struct event *event) {
    return is_before(log->watermark_time, log->watermark_id, event->time, event->id);
}

bool event_log_contains(const struct event_log *log, const struct event *event) {
    uint32_t index = index_of(log, event);
    return index < log->count && log->events[index]->id == event->id && log->events[index]->time == event->time;
}

/* Checks both watermarks, because a node can become strict while it runs. A strict node raises the watermark of the
 * event's signer (P42.13), and other nodes raise the one for all events (P32.14). */
bool event_log_is_below_watermark(const struct event_log *log, const struct event *event) {
    return !is_above_watermark(log, event) || event->time <= log->signer_times[event->signer];
}

uint64_t event_log_waiting_since(const struct event *event) {
    return event->received_at - min_u64(event->received_at, SELKIE_MS(event->late_ms));
}

size_t event_log_footprint(size_t size) {
    return EVENT_OVERHEAD + size;
}

static size_t size_of_event(size_t size) {
    return sizeof(struct event) + size + 1;
}

static void free_event(selkie_node *node, struct event *event) {
    node_release(node, event, size_of_event(event->size));
}

/* ---- Eviction ---- */

/* Raises the watermark to an event that leaves the log, so that a later copy counts as a duplicate. Also records what
 * the exchange of floors (senders.h) needs to know about evicted events: the latest arrival, and the highest Lamport
 * time of our own events. */
static void raise_watermark(selkie_node *node, const struct event *event) {
    struct event_log *log = &node->events.log;
    if (!trust_accepts_unsigned(node)) { /* P42.13: one signer's times must not make another's events look old */
        log->signer_times[event->signer] = max_u64(log->signer_times[event->signer], event->time);
        if (event->time <= node->events.clock) {
            log->evicted_time = max_u64(log->evicted_time, event->time);
        }
    } else if (is_above_watermark(log, event)) {
        log->watermark_time = event->time;
        log->watermark_id = event->id;
    }
    log->evicted_arrived_at = max_u64(log->evicted_arrived_at, event->received_at);
    if (event->is_own) {
        log->own_evicted_time = max_u64(log->own_evicted_time, event->time);
    }
    if (!event->delivered) {
        node->stats.events_dropped++;
    }
}

/* Returns NULL if the log is empty. */
static struct event *first_to_evict(const selkie_node *node) {
    const struct event_log *log = &node->events.log;
    const bool is_by_time = log->count > 0 && trust_accepts_unsigned(node);
    return is_by_time ? log->events[0] : LIST_FRONT(&log->by_arrival, struct event, by_arrival);
}

/* Removes the event that is next to be evicted: the one with the lowest time, or for a strict node the first to arrive.
 * Raises the watermark and the floor of the event's sender, so that a later copy is not delivered again. */
static void evict_first(selkie_node *node) {
    struct event_log *log = &node->events.log;
    struct event *first = first_to_evict(node);
    const uint32_t index = index_of(log, first);
    SELKIE_ASSERT(log->bytes >= event_log_footprint(first->size));
    raise_watermark(node, first);
    event_sender_note_eviction(node, first);
    event_log_mark_delivered(log, first); /* keeps the count of undelivered events right */
    log->bytes -= event_log_footprint(first->size);
    memmove(log->events + index, log->events + index + 1, (--log->count - index) * sizeof *log->events);
    list_remove(&log->by_arrival, &first->by_arrival);
    free_event(node, first);
}

static bool may_evict_first(const selkie_node *node, uint64_t retention_us) {
    const struct event *first = first_to_evict(node);
    if (first == NULL || !first->delivered) {
        return false;
    }
    return first->received_at == 0 || node->now - first->received_at >= retention_us;
}

static bool fits_capacity(const struct event_log *log, uint32_t count, size_t bytes) {
    return log->count + count <= EVENTS_MAX && log->bytes + bytes <= EVENTS_BYTES;
}

static bool fits_reserve(const struct event_log *log, size_t bytes) {
    return log->count < LIMIT_COUNT && log->bytes + bytes <= LIMIT_BYTES;
}

bool event_log_make_space(selkie_node *node, uint32_t count, size_t bytes, uint64_t retention_us) {
    const struct event_log *log = &node->events.log;
    while (!fits_capacity(log, count, bytes) && may_evict_first(node, retention_us)) {
        evict_first(node);
    }
    return fits_capacity(log, count, bytes);
}

/* ---- Insertion ---- */

static bool reserve_slot(selkie_node *node) {
    struct event_log *log = &node->events.log;
    SELKIE_ASSERT(log->count < LIMIT_COUNT);
    struct event **events = node_grow_array(node, log->events, &log->slots, sizeof *events, log->count, SLOTS_FIRST);
    if (events != NULL) {
        log->events = events;
    }
    return events != NULL;
}

/* Evicts events to make space for a new event, and returns the index at which to insert it. Unless the node is strict,
 * it evicts only events that sort before the new event. Evicting a later one would raise the watermark above the new
 * event. */
static uint32_t evict_for(selkie_node *node, const struct event *event) {
    const struct event_log *log = &node->events.log;
    size_t bytes = event_log_footprint(event->size);
    uint32_t evictable = trust_accepts_unsigned(node) ? index_of(log, event) : log->count;
    for (; evictable > 0 && !fits_capacity(log, 1, bytes); evictable--) {
        /* P32.15: use the reserve rather than evict a young or undelivered event. */
        if (fits_reserve(log, bytes) && !may_evict_first(node, EVENT_RETENTION)) {
            break;
        }
        evict_first(node);
    }
    return index_of(log, event);
}

/* Evicts events if necessary, and inserts a copy in the order of time and in the order of arrival. An event at or below
 * a watermark counts as a duplicate, unless its sender has confirmed that it is new. */
enum event_added event_log_add(selkie_node *node, const struct event *event, const void *bytes) {
    struct event_log *log = &node->events.log;
    if (event_log_contains(log, event) || (!event->is_confirmed && event_log_is_below_watermark(log, event))) {
        return EVENT_DUPLICATE;
    }
    size_t footprint = event_log_footprint(event->size);
    uint32_t index = evict_for(node, event);
    /* The log is full of later events, so this one counts as evicted at once. */
    if (!fits_reserve(log, footprint)) {
        raise_watermark(node, event);
        return EVENT_DUPLICATE;
    }
    struct event *copy = reserve_slot(node) ? node_allocate(node, size_of_event(event->size)) : NULL;
    if (copy == NULL) {
        return EVENT_NO_MEMORY;
    }
    *copy = *event;
    if (index < log->count && !log->events[index]->delivered && !trust_accepts_unsigned(node)) {
        /* P42.13: the new event sorts before an event that is already waiting for delivery. It takes over the waiting
         * time of that event. Otherwise each new event with a low time would restart the wait, and a trickle of such
         * events could stop all delivery. */
        const uint64_t late_us = node->now - event_log_waiting_since(log->events[index]);
        copy->late_ms = (uint16_t)min_u64((late_us + 999) / 1000, UINT16_MAX);
    }
    memcpy(copy->bytes, bytes, event->size);
    copy->bytes[event->size] = '\0';
    memmove(log->events + index + 1, log->events + index, (log->count - index) * sizeof *log->events);
    log->events[index] = copy;
    /* An event that predates our membership goes to the front, so that it is evicted first. */
    list_insert_after(&log->by_arrival, event->received_at != 0 ? log->by_arrival.last : NULL, &copy->by_arrival);
    log->count++;
    log->bytes += footprint;
    if (!event->delivered) {
        log->undelivered++;
    }
    return EVENT_ADDED;
}

/* ---- Delivery ---- */

/* Undelivered events are usually the latest. So this searches from the end, until it has passed all of them. */
struct event *event_log_next_undelivered(const struct event_log *log) {
    struct event *first = NULL;
    for (uint32_t i = log->count, undelivered_left = log->undelivered; undelivered_left > 0; i--) {
        SELKIE_ASSERT(i >= undelivered_left);
        if (!log->events[i - 1]->delivered) {
            first = log->events[i - 1];
            undelivered_left--;
        }
    }
    return first;
}

void event_log_mark_delivered(struct event_log *log, struct event *event) {
    if (!event->delivered) {
        SELKIE_ASSERT(log->undelivered > 0);
        log->undelivered--;
        event->delivered = true;
    }
}

void event_log_release_held(selkie_node *node, struct event *event) {
    struct event_log *log = &node->events.log;
    SELKIE_ASSERT(event->delivered);
    event->delivered = false;
    event->received_at = node->now;
    log->undelivered++;
    list_remove(&log->by_arrival, &event->by_arrival);
    list_append(&log->by_arrival, &event->by_arrival);
}

void event_log_free(selkie_node *node) {
    struct event_log *log = &node->events.log;
    for (uint32_t i = 0; i < log->count; i++) {
        free_event(node, log->events[i]);
    }
    node_release(node, log->events, log->slots * sizeof *log->events);
}
