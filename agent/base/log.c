#include "agent/base/log.h"

#include "agent/base/systemd.h"
#include "cli/json.h"
#include "cli/memory.h"
#include "cli/printable.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { LINE_SIZE = 1000 };

const char *const log_level_names[] = {"error", "warning", "info", NULL};
const char *const log_format_names[] = {"text", "json", NULL};

const char *log_time_at(char text[LOG_TIME_SIZE], uint64_t unix_ms) {
    struct tm parts;
    time_t seconds = (time_t)(unix_ms / 1000);
    size_t length = strftime(text, LOG_TIME_SIZE, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &parts));
    snprintf(text + length, LOG_TIME_SIZE - length, ".%03dZ", (int)(unix_ms % 1000));
    return text;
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
    return systemd_reads_log() ? priorities[level] : "";
}

static void write_json(const char *time, enum selkie_log_level level, const char *message) {
    json_t *line = json_object();
    json_put(line, "time", json_string(time));
    json_put(line, "level", json_string(log_level_names[level]));
    json_put(line, "message", json_string(message));
    char *text = json_dumps(line, JSON_COMPACT | JSON_ENSURE_ASCII);
    if (text == NULL) {
        memory_exhausted();
    }
    fprintf(stderr, "%s%s\n", log_priority(level), text);
    free(text);
    json_decref(line);
}

static log_listener *listener;
static void *listener_context;

void log_listen(log_listener *new_listener, void *context) {
    listener = new_listener;
    listener_context = context;
}

static void write_line(const struct log *log, enum selkie_log_level level, log_listener *notify, const char *line) {
    if (level > log->level && notify == NULL) {
        return;
    }
    char *message = printable_copy(line), time[LOG_TIME_SIZE];
    (void)log_time(time);
    if (level <= log->level && log->format == LOG_JSON) {
        write_json(time, level, message);
    } else if (level <= log->level) {
        fprintf(stderr, "%s%s %-7s %s\n", log_priority(level), time, log_level_names[level], message);
    }
    if (notify != NULL) {
        notify(listener_context, level, time, message);
    }
    free(message);
}

void log_write(const struct log *log, enum selkie_log_level level, const char *format, ...) {
    char line[LINE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    write_line(log, level, listener, line);
}

void log_write_event(const struct log *log, enum selkie_log_level level, const char *format, ...) {
    char line[LINE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    write_line(log, level, NULL, line);
}
