/* What happened lately: the latest 1,000 events, and as many lines of the log, for those who come later. The memory is
 * fixed. */
#ifndef SELKIE_AGENT_API_HISTORY_H
#define SELKIE_AGENT_API_HISTORY_H

#include "agent/api/ring.h"
#include "agent/base/log.h"
#include "agent/events/event.h"

#include <stdbool.h>

/* An event with the longest text, names and tags takes about 3,500 bytes. Lines of the log are short. */
enum { HISTORY_EVENTS_SIZE = RING_RECORDS * 3584, HISTORY_LINES_SIZE = RING_RECORDS * 512 };

struct history {
    struct ring events, lines;
    uint64_t began_at; /* in milliseconds since 1970: another one each time that the agent starts */
    uint64_t count;    /* of all that came */
    _Alignas(max_align_t) unsigned char event_memory[HISTORY_EVENTS_SIZE];
    _Alignas(max_align_t) unsigned char line_memory[HISTORY_LINES_SIZE];
};

/* Either an event, with the names and tags of that time, or a line of the log. */
struct past {
    uint64_t number; /* in the order in which they came */
    char time[LOG_TIME_SIZE];
    bool is_line;
    enum selkie_log_level level;  /* of a line */
    const char *message;          /* of a line */
    struct occurrence occurrence; /* otherwise */
};

/* It begins with all bytes 0. */
void history_begin(struct history *history);

/* Both return its number. */
uint64_t history_add_event(struct history *history, const char *time, const struct occurrence *occurrence);
uint64_t history_add_line(struct history *history, const char *time, enum selkie_log_level level, const char *message);

/* Iterates over the past, backwards. Start with the position of history_end. NULL: there is no more. */
struct history_position {
    size_t events, lines; /* so many are still to come */
};
struct history_position history_end(const struct history *history);
const struct past *history_previous(const struct history *history, struct history_position *position);

/* How many bytes it takes. */
size_t history_size(const struct history *history);

#endif
