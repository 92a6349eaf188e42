#include "agent/runtime/history.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

/* ---- Adding ---- */

void history_init(struct history *history) {
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    history->started_at = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
    history->events = (struct ring){.memory = history->event_memory, .size = sizeof history->event_memory};
    history->lines = (struct ring){.memory = history->line_memory, .size = sizeof history->line_memory};
}

uint64_t history_add_event(struct history *history, const char *time, const struct agent_event *event) {
    struct past *past = ring_add(&history->events, sizeof *past + agent_event_copy_size(event));
    uint64_t number = history->count++;
    if (past == NULL) {
        return number;
    }
    *past = (struct past){.number = number, .event = agent_event_copy(event, (char *)(past + 1))};
    snprintf(past->time, sizeof past->time, "%s", time);
    return number;
}

uint64_t history_add_line(struct history *history, const char *time, enum selkie_log_level level, const char *message) {
    size_t size = strlen(message) + 1;
    struct past *past = ring_add(&history->lines, sizeof *past + size);
    uint64_t number = history->count++;
    if (past == NULL) {
        return number;
    }
    *past = (struct past){.number = number, .is_line = true, .level = level};
    snprintf(past->time, sizeof past->time, "%s", time);
    past->message = memcpy(past + 1, message, size);
    return number;
}

/* ---- Iteration ---- */

struct history_position history_end(const struct history *history) {
    return (struct history_position){history->events.count, history->lines.count};
}

const struct past *history_previous(const struct history *history, struct history_position *position) {
    const struct past *event = position->events > 0 ? ring_get(&history->events, position->events - 1) : NULL,
                      *line = position->lines > 0 ? ring_get(&history->lines, position->lines - 1) : NULL;
    if (event != NULL && (line == NULL || event->number > line->number)) {
        position->events--;
        return event;
    }
    position->lines -= line != NULL;
    return line;
}

size_t history_size(const struct history *history) {
    return ring_used(&history->events) + ring_used(&history->lines);
}
