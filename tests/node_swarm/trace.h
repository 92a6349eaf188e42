/* The trace of a run: one line for everything that happens, and a hash of it all.
 *
 * A run normally formats nothing. After a violation, the same seed runs again with a filter that selects the lines
 * that explain it. */
#ifndef NODE_SWARM_TRACE_H
#define NODE_SWARM_TRACE_H

#include "basics.h"

enum topic {
    TOPIC_FAULTS = 1 << 0, /* also phases, starts and ends of processes, and violations */
    TOPIC_MEMBERS = 1 << 1,
    TOPIC_LEADER = 1 << 2,
    TOPIC_MESSAGES = 1 << 3,
    TOPIC_EVENTS = 1 << 4,
    TOPIC_TAGS = 1 << 5,
    TOPIC_REPLAY = 1 << 6,
    TOPIC_LOG = 1 << 7,
    TOPIC_DATAGRAMS = 1 << 8,
    TOPIC_REQUESTS = 1 << 9,
    TOPIC_KV = 1 << 10,
    TOPIC_EPHEMERAL = 1 << 11,
    TOPIC_TRUST = 1 << 12,
    TOPIC_HEARTBEATS = 1 << 13,
    TOPIC_INSTANCES = 1 << 14,
    TOPICS_ALL = (1 << 15) - 1
};

/* The numbers of the messages, events or keys that a violation is about. They count from 1; 0 stands for none. */
struct subjects {
    uint32_t first, second;
};

#define NO_SUBJECTS ((struct subjects){0, 0})

struct trace_filter {
    unsigned topics;
    struct subjects subjects; /* if there are any, lines about other messages and events are left out */
    uint64_t until_us;
};

struct trace {
    struct trace_filter filter;
    uint64_t hash;
};

/* Adds a line. `process` is NULL for a line about the world. */
void trace(struct world *world, enum topic topic, const struct process *process, const char *format, ...)
    PRINTF_LIKE(4);

/* Adds a line about the message or event with the number `subject`. */
void trace_about(struct process *process, enum topic topic, uint32_t subject, const char *format, ...) PRINTF_LIKE(4);

/* Converts a time or a duration for "%.3f". */
double seconds(uint64_t time_us);

#endif
