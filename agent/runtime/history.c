#include "agent/runtime/history.h"

#include "agent/base/text_copy.h"

#include <string.h>

/* ---- Adding ---- */

void history_init(struct history *history) {
    history->started_at = selkie_inet_generation_now();
    history->events = (struct ring){.memory = history->event_memory, .size = sizeof history->event_memory};
    history->lines = (struct ring){.memory = history->line_memory, .size = sizeof history->line_memory};
    history->instances = (struct ring){.memory = history->instance_memory, .size = sizeof history->instance_memory};
}

/* Both rings are in the same order, so only the newest `count` events with instances still have theirs. */
static void forget_overwritten_instances(struct history *history, size_t count) {
    for (size_t i = history->events.count; i > 0; i--) {
        struct past *past = (struct past *)ring_get(&history->events, i - 1);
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

uint64_t history_add_event(struct history *history, const char *time, const struct agent_event *event) {
    struct agent_event bare = *event;
    bare.instances = (struct packed_instances){.bytes = NULL};
    struct past *past = ring_add(&history->events, sizeof *past + agent_event_copy_size(&bare));
    uint64_t number = history->count++;
    if (past == NULL) {
        return number;
    }
    *past = (struct past){.number = number, .event = agent_event_copy(&bare, (char *)(past + 1))};
    text_copy(past->time, sizeof past->time, time);
    past->event.instances = keep_instances(history, event->instances);
    return number;
}

uint64_t history_add_line(struct history *history, const char *time, const struct log_line *line) {
    if (line->level == SELKIE_LOG_ERROR) {
        history->error_count++;
    }
    size_t size = strlen(line->message) + 1;
    struct past *past = ring_add(&history->lines, sizeof *past + size);
    uint64_t number = history->count++;
    if (past == NULL) {
        return number;
    }
    *past = (struct past){.number = number, .is_line = true, .line = *line};
    text_copy(past->time, sizeof past->time, time);
    past->line.message = memcpy(past + 1, line->message, size);
    return number;
}

/* ---- Iteration ---- */

struct history_position history_end(const struct history *history) {
    return (struct history_position){history->events.count, history->lines.count};
}

const struct past *history_previous(const struct history *history, struct history_position *position) {
    const struct past *event = position->events > 0 ? ring_get(&history->events, position->events - 1) : NULL;
    const struct past *line = position->lines > 0 ? ring_get(&history->lines, position->lines - 1) : NULL;
    if (event != NULL && (line == NULL || event->number > line->number)) {
        position->events--;
        return event;
    }
    if (line != NULL) {
        position->lines--;
    }
    return line;
}

size_t history_size(const struct history *history) {
    return ring_used(&history->events) + ring_used(&history->lines) + ring_used(&history->instances);
}
