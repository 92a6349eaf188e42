/* The latest 1,000 service events, 1,000 other events and 1,000 log lines, in a fixed amount of memory, for clients
 * that connect later. One deployment can cause thousands of service events, which must not displace the failures. So
 * the failures and crashes of instances then move to a part of their own, which keeps another 1,000. */
#ifndef SELKIE_AGENT_RUNTIME_HISTORY_H
#define SELKIE_AGENT_RUNTIME_HISTORY_H

#include "agent/base/log.h"
#include "agent/events/event.h"
#include "agent/runtime/ring.h"

#include <stdbool.h>

/* An event with the largest payload, names and tags takes about 3,500 bytes. A log line takes a struct past and its
 * text. */
enum { HISTORY_EVENTS_SIZE = RING_RECORDS * 3584, HISTORY_LINES_SIZE = RING_RECORDS * 816 };

/* The instances of one member event can be larger than hundreds of events, so they have a ring of their own. An event
 * that outlasts them lists only the instances of member data. */
enum { HISTORY_INSTANCES_SIZE = 2 << 20 };

enum history_part { HISTORY_EVENTS, HISTORY_SERVICE_EVENTS, HISTORY_OLD_FAILURES, HISTORY_LINES, HISTORY_PARTS };

struct history {
    struct ring parts[HISTORY_PARTS], instances;
    uint64_t lost_before[HISTORY_PARTS]; /* each overwritten entry of the part had a lower sequence number */
    char stopped_at[LOG_TIME_SIZE];      /* when the agent began to leave, or "" */
    uint64_t started_at;                 /* in milliseconds since the Unix epoch; identifies this run of the agent */
    uint64_t count;                      /* entries ever added */
    uint64_t error_count;                /* those of them that are log lines of errors */
    _Alignas(max_align_t) unsigned char event_memory[HISTORY_EVENTS_SIZE];
    _Alignas(max_align_t) unsigned char service_event_memory[HISTORY_EVENTS_SIZE];
    _Alignas(max_align_t) unsigned char old_failure_memory[HISTORY_EVENTS_SIZE];
    _Alignas(max_align_t) unsigned char line_memory[HISTORY_LINES_SIZE];
    _Alignas(max_align_t) unsigned char instance_memory[HISTORY_INSTANCES_SIZE];
};

/* A history entry: either an event, with the names and tags of that time, or a log line. */
struct past {
    uint64_t number; /* sequence number */
    char time[LOG_TIME_SIZE];
    bool is_line;
    struct log_line line;
    struct agent_event event; /* if it is not a log line */
    uint64_t loss_key_hash;   /* belongs to loss_causes.c; 0: not computed yet */
};

/* The history must be zero-initialized. */
void history_init(struct history *history);

/* Both return the sequence number of the new entry. */
uint64_t history_add_event(struct history *history, const char *time, const struct agent_event *event);
uint64_t history_add_line(struct history *history, const char *time, const struct log_line *line);

/* Iterates over the history, newest first. Start at the position that history_end returns. NULL marks the end. */
struct history_position {
    size_t remaining[HISTORY_PARTS];
};
struct history_position history_end(const struct history *history);
const struct past *history_previous(const struct history *history, struct history_position *position);

/* Returns the number of bytes in use. */
size_t history_size(const struct history *history);

#endif
