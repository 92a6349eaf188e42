/* The log of the agent: one line for each event, on standard error. A stalled reader blocks nothing: see
 * line_queue.h. */
#ifndef SELKIE_AGENT_BASE_LOG_H
#define SELKIE_AGENT_BASE_LOG_H

#include "selkie/node.h"

enum log_format { LOG_TEXT, LOG_JSON };

struct log {
    enum selkie_log_level level; /* less important lines are omitted */
    enum log_format format;
};

extern const char *const log_level_names[];  /* in the order of enum selkie_log_level; end with NULL */
extern const char *const log_format_names[]; /* in the order of enum log_format; end with NULL */

/* Writes a line, with control characters escaped. */
[[gnu::format(printf, 3, 4)]]
void log_write(const struct log *log, enum selkie_log_level level, const char *format, ...);

/* The same for a line that quotes a program's output, which may contain secrets. The line is marked as private. */
[[gnu::format(printf, 3, 4)]]
void log_write_private(const struct log *log, enum selkie_log_level level, const char *format, ...);

/* The same for a cluster event. The listener is not called, since monitors receive the event itself. */
[[gnu::format(printf, 3, 4)]]
void log_write_event(const struct log *log, enum selkie_log_level level, const char *format, ...);

/* Replaces fprintf(stderr) in a process that has deadlines. The text must end with a newline. */
[[gnu::format(printf, 1, 2)]]
void log_print(const char *format, ...);

/* Returns the prefix that gives a line its priority in the systemd journal, or "" if the journal is not reading. */
const char *log_priority(enum selkie_log_level level);

enum { LOG_TIME_SIZE = 40 };

/* The current time: "2026-01-31T12:00:00.123Z". */
const char *log_time(char text[LOG_TIME_SIZE]);
const char *log_time_ago(char text[LOG_TIME_SIZE], uint64_t ago_us);
const char *log_time_at(char text[LOG_TIME_SIZE], uint64_t unix_ms);

struct log_line {
    enum selkie_log_level level;
    bool is_private; /* of the API's clients, only those of the control socket may read it */
    const char *message;
};

/* Sets a function that is called for each line, including the lines below the log level. */
typedef void log_listener(void *context, const char *time, const struct log_line *line);
void log_listen(log_listener *listener, void *context);

#endif
