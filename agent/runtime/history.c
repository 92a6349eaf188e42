#include "agent/runtime/history.h"

#include "agent/base/text_copy.h"

#include <string.h>

/* ---- Adding ---- */

void history_init(struct history *history) {
    history->started_at = selkie_inet_generation_now();
    history->parts[HISTORY_EVENTS] =
        (struct ring){.memory = history->event_memory, .size = sizeof history->event_memory};
    history->parts[HISTORY_SERVICE_EVENTS] =
        (struct ring){.memory = history->service_event_memory, .size = sizeof history->service_event_memory};
    history->parts[HISTORY_OLD_FAILURES] =
        (struct ring){.memory = history->old_failure_memory, .size = sizeof history->old_failure_memory};
    history->parts[HISTORY_LINES] = (struct ring){.memory = history->line_memory, .size = sizeof history->line_memory};
    history->instances = (struct ring){.memory = history->instance_memory, .size = sizeof history->instance_memory};
}

/* Returns an entry with the next number, followed by `size` bytes, or NULL if it does not fit. */
static struct past *add_entry(struct history *history, enum history_part part, const char *time, size_t size) {
    struct ring *ring = &history->parts[part];
    const size_t count_before = ring->count;
    const uint64_t number = history->count++;
    struct past *past = ring_add(ring, sizeof *past + size);
    if (past == nullptr) {
        history->lost_before[part] = number + 1;
        return nullptr;
    }
    *past = (struct past){.number = number, .is_line = part == HISTORY_LINES};
    text_copy(past->time, sizeof past->time, time);
    if (ring->count <= count_before) {
        history->lost_before[part] = ((const struct past *)ring_get(ring, 0))->number;
    }
    return past;
}

/* Both rings are in the same order, so only the newest `count` events with instances still have theirs. */
static void forget_overwritten_instances(struct history *history, size_t count) {
    const struct ring *events = &history->parts[HISTORY_EVENTS];
    for (size_t i = events->count; i > 0; i--) {
        struct past *past = (struct past *)ring_get(events, i - 1);
        if (past->event.instances.size == 0) {
            continue;
        }
        if (count > 0) {
            count--;
        } else {
            past->event.instances = (struct packed_instances){.bytes = NULL};
        }
    }
}

static struct packed_instances keep_instances(struct history *history, struct packed_instances instances) {
    char *copy = instances.size > 0 ? ring_add(&history->instances, instances.size) : NULL;
    if (copy == NULL) {
        return (struct packed_instances){.bytes = NULL};
    }
    forget_overwritten_instances(history, history->instances.count - 1);
    return (struct packed_instances){memcpy(copy, instances.bytes, instances.size), instances.size};
}

/* Saves the service event that the next one overwrites, if it is a failure. That is decided only now, because a removal
 * can get its cause after it was added. */
static void keep_oldest_failure(struct history *history) {
    const struct ring *events = &history->parts[HISTORY_SERVICE_EVENTS];
    if (events->count < RING_RECORDS) {
        return;
    }
    const struct past *oldest = ring_get(events, 0);
    if (oldest->event.loss_cause == nullptr && strcmp(oldest->event.kind, "service-failing") != 0) {
        return;
    }
    const size_t size = sizeof *oldest + agent_event_copy_size(&oldest->event);
    struct past *kept = ring_add(&history->parts[HISTORY_OLD_FAILURES], size); /* it has fitted the same memory */
    *kept = *oldest;
    kept->event = agent_event_copy(&oldest->event, (char *)(kept + 1));
}

uint64_t history_add_event(struct history *history, const char *time, const struct agent_event *event) {
    struct agent_event bare = *event;
    bare.instances = (struct packed_instances){.bytes = NULL};
    const enum history_part part = agent_event_is_about_service(event) ? HISTORY_SERVICE_EVENTS : HISTORY_EVENTS;
    if (part == HISTORY_SERVICE_EVENTS) {
        keep_oldest_failure(history);
    }
    struct past *past = add_entry(history, part, time, agent_event_copy_size(&bare));
    if (past != nullptr) {
        past->event = agent_event_copy(&bare, (char *)(past + 1));
        past->event.instances = keep_instances(history, event->instances);
    }
    return history->count - 1;
}

uint64_t history_add_line(struct history *history, const char *time, const struct log_line *line) {
    if (line->level == SELKIE_LOG_ERROR) {
        history->error_count++;
    }
    size_t size = strlen(line->message) + 1;
    struct past *past = add_entry(history, HISTORY_LINES, time, size);
    if (past != nullptr) {
        past->line = *line;
        past->line.message = memcpy(past + 1, line->message, size);
    }
    return history->count - 1;
}

/* ---- Iteration ---- */

struct history_position history_end(const struct history *history) {
    struct history_position position;
    for (size_t part = 0; part < HISTORY_PARTS; part++) {
        position.remaining[part] = history->parts[part].count;
    }
    return position;
}

const struct past *history_previous(const struct history *history, struct history_position *position) {
    const struct past *newest = nullptr;
    size_t newest_part = 0;
    for (size_t part = 0; part < HISTORY_PARTS; part++) {
        if (position->remaining[part] == 0) {
            continue;
        }
        const struct past *past = ring_get(&history->parts[part], position->remaining[part] - 1);
        if (newest == nullptr || past->number > newest->number) {
            newest = past;
            newest_part = part;
        }
    }
    if (newest != nullptr) {
        position->remaining[newest_part]--;
    }
    return newest;
}

size_t history_size(const struct history *history) {
    size_t size = ring_used(&history->instances);
    for (size_t part = 0; part < HISTORY_PARTS; part++) {
        size += ring_used(&history->parts[part]);
    }
    return size;
}
