#include "agent/base/log.h"

#include "agent/base/line_queue.h"
#include "agent/base/systemd.h"
#include "cli/json.h"
#include "cli/memory.h"
#include "cli/printable.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { LINE_SIZE = 1000, QUEUE_SIZE = 1 << 20 };

const char *const log_level_names[] = {"error", "warning", "info", NULL};
const char *const log_format_names[] = {"text", "json", NULL};

/* In a burst, dozens of lines and events have the same time. */
const char *log_time_at(char text[LOG_TIME_SIZE], uint64_t unix_ms) {
    static _Thread_local char last[LOG_TIME_SIZE];
    static _Thread_local uint64_t last_ms;
    if (last[0] == '\0' || unix_ms != last_ms) {
        struct tm parts;
        time_t seconds = (time_t)(unix_ms / 1000);
        size_t length = strftime(last, LOG_TIME_SIZE, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &parts));
        snprintf(last + length, LOG_TIME_SIZE - length, ".%03dZ", (int)(unix_ms % 1000));
        last_ms = unix_ms;
    }
    return memcpy(text, last, LOG_TIME_SIZE);
}

const char *log_time_ago(char text[LOG_TIME_SIZE], uint64_t ago_us) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    uint64_t now_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000, ago_ms = ago_us / 1000;
    return log_time_at(text, now_ms > ago_ms ? now_ms - ago_ms : 0);
}

const char *log_time(char text[LOG_TIME_SIZE]) {
    return log_time_ago(text, 0);
}

/* systemd takes the priority of a line from its beginning: see sd-daemon(3). */
const char *log_priority(enum selkie_log_level level) {
    static const char *const priorities[] = {"<3>", "<4>", "<6>"}; /* in the order of enum selkie_log_level */
    static _Thread_local bool has_looked, is_journal;              /* looking takes a system call */
    if (!has_looked) {
        is_journal = systemd_reads_log();
        has_looked = true;
    }
    return is_journal ? priorities[level] : "";
}

/* ---- The queue ---- */

/* For the queue's thread, which must not read the settings or the environment. */
static atomic_bool is_json;
static _Atomic(const char *) warning_priority = "";

static void write_to_stderr(const char *line, size_t size) {
    line_queue_write_to(STDERR_FILENO, line, size);
}

#define DROP_NOTICE "dropped %" PRIu64 " log lines, because the reader of the log was too slow"

static void write_drop_notice(uint64_t count) {
    char line[LINE_SIZE], time[LOG_TIME_SIZE];
    const int size = snprintf(line, sizeof line,
                              is_json ? "%s{\"time\":\"%s\",\"level\":\"warning\",\"message\":\"" DROP_NOTICE "\"}\n"
                                      : "%s%s warning " DROP_NOTICE "\n",
                              atomic_load(&warning_priority), log_time(time), count);
    write_to_stderr(line, (size_t)size);
}

void log_print(const char *format, ...) {
    static char ring[QUEUE_SIZE];
    static struct line_queue queue = {
        .ring = ring, .capacity = sizeof ring, .write_line = write_to_stderr, .write_drop_notice = write_drop_notice};
    char line[QUEUED_LINE_MAX];
    va_list arguments;
    va_start(arguments, format);
    if (vsnprintf(line, sizeof line, format, arguments) >= QUEUED_LINE_MAX) {
        line[QUEUED_LINE_MAX - 2] = '\n';
    }
    va_end(arguments);
    line_queue_add(&queue, line);
}

/* ---- Lines ---- */

static void write_json(const char *time, enum selkie_log_level level, const char *message) {
    json_t *line = json_object();
    json_put(line, "time", json_string(time));
    json_put(line, "level", json_string(log_level_names[level]));
    json_put(line, "message", json_string(message));
    char *text = json_dumps(line, JSON_COMPACT | JSON_ENSURE_ASCII);
    if (text == NULL) {
        memory_exhausted();
    }
    log_print("%s%s\n", log_priority(level), text);
    free(text);
    json_decref(line);
}

static log_listener *listener;
static void *listener_context;

void log_listen(log_listener *new_listener, void *context) {
    listener = new_listener;
    listener_context = context;
}

[[gnu::format(printf, 4, 0)]]
static void write_line(const struct log *log, struct log_line line, log_listener *notify, const char *format,
                       va_list arguments) {
    const enum selkie_log_level level = line.level;
    if (level > log->level && notify == NULL) {
        return;
    }
    char text[LINE_SIZE], time[LOG_TIME_SIZE];
    vsnprintf(text, sizeof text, format, arguments);
    char *message = printable_copy(text);
    (void)log_time(time);
    is_json = log->format == LOG_JSON;
    warning_priority = log_priority(SELKIE_LOG_WARNING);
    if (level <= log->level && log->format == LOG_JSON) {
        write_json(time, level, message);
    } else if (level <= log->level) {
        log_print("%s%s %-7s %s\n", log_priority(level), time, log_level_names[level], message);
    }
    if (notify != NULL) {
        line.message = message;
        notify(listener_context, time, &line);
    }
    free(message);
}

void log_write(const struct log *log, enum selkie_log_level level, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    write_line(log, (struct log_line){.level = level}, listener, format, arguments);
    va_end(arguments);
}

void log_write_private(const struct log *log, enum selkie_log_level level, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    write_line(log, (struct log_line){.level = level, .is_private = true}, listener, format, arguments);
    va_end(arguments);
}

void log_write_event(const struct log *log, enum selkie_log_level level, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    write_line(log, (struct log_line){.level = level}, NULL, format, arguments);
    va_end(arguments);
}
