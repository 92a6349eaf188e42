/* Streams events and log lines to clients, live and from the history. */
#include "agent/api/api.h"
#include "agent/api/audit.h"
#include "agent/api/requests.h"
#include "agent/base/handle.h"
#include "agent/http/access.h"
#include "agent/http/slices.h"
#include "agent/http/target.h"
#include "cli/memory.h"
#include "cli/plain_text.h"
#include "cli/suggestion.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    MONITORS_MAX = 64, /* per kind, so that web UIs cannot lock out `selkie monitor` */
    FILTERS_SIZE = 16384,
    HEARTBEAT_MS = 10000,
    PAST_PER_STEP = 32,
    BURST_MAX = 32 << 20 /* unread bytes of all clients, up to which a brief stream may exceed its own limit */
};

#define NO_NUMBER UINT64_MAX

/* How much of the history a client wants. */
struct history_range {
    size_t last;
    uint64_t from;       /* the lowest sequence number */
    bool follows;        /* it also wants live events */
    bool has_unknown_id; /* it resumes after an event that is not of this run of the agent */
};

struct lines {
    char **texts;
    size_t count, capacity;
};

/* The start of a stream, which is prepared in time slices. The history is read from its end, so that only the oldest
 * entries can be overwritten meanwhile, and the stream has no gap. */
struct backlog {
    struct history_range range;
    uint64_t before;   /* the entries from this sequence number on have been read */
    struct lines past; /* newest first */
    struct lines live; /* what was published meanwhile, oldest first */
};

/* A streaming client. */
struct monitor {
    struct list_link link;
    struct agent *agent;
    struct http_request *request;
    char events[FILTERS_SIZE]; /* its event filters, as a text list: `event:deploy=-` */
    int log_level;             /* the log level that it wants; -1: no log lines */
    bool may_read_store;       /* otherwise it gets no log lines that name keys */
    bool is_stream;            /* server-sent events; otherwise one JSON object per line */
    bool wants_stop;           /* it has the filter `stopping` */
    bool is_brief;             /* its service events omit `member.services` */
    struct backlog *backlog;   /* NULL: the stream has begun */
    bool is_over;              /* the stream has ended, but the client has not read all of it yet */
};

static unsigned count_monitors(const struct agent *agent, bool are_streams) {
    unsigned count = 0;
    LIST_EACH (monitor, &agent->monitors, const struct monitor, link) {
        count += monitor->is_stream == are_streams;
    }
    return count;
}

/* Takes ownership of the text. */
static void add_line(struct lines *lines, char *text) {
    lines->texts = memory_for_one_more(lines->texts, lines->count, &lines->capacity, sizeof *lines->texts);
    lines->texts[lines->count++] = text;
}

/* ---- Closing ---- */

static void free_lines(struct lines *lines) {
    for (size_t i = 0; i < lines->count; i++) {
        free(lines->texts[i]);
    }
    free(lines->texts);
}

static void free_backlog(struct monitor *monitor) {
    if (monitor->backlog != NULL) {
        free_lines(&monitor->backlog->past);
        free_lines(&monitor->backlog->live);
        free(monitor->backlog);
        monitor->backlog = NULL;
    }
}

static void on_client_left(void *context) {
    struct monitor *monitor = context;
    struct agent *agent = monitor->agent;
    list_remove(&agent->monitors, &monitor->link);
    free_backlog(monitor);
    free(monitor);
    if (agent->heartbeat != NULL && count_monitors(agent, true) == 0) {
        uv_close((uv_handle_t *)agent->heartbeat, free_handle);
        agent->heartbeat = NULL;
    }
}

/* ---- Publishing ---- */

static bool wants_event(const struct monitor *monitor, const struct agent_event *event) {
    const char *text = monitor->events;
    while (*text != '\0' && handler_match(text, event) == NULL) {
        text += strlen(text) + 1;
    }
    return *text != '\0';
}

static bool wants_line(const struct monitor *monitor, const struct log_line *line) {
    if (line->is_private && monitor->request->is_restricted) {
        return false;
    }
    if (!monitor->may_read_store && kv_is_log_line_of_change(line->message)) {
        return false;
    }
    return (int)line->level <= monitor->log_level;
}

/* One change can cause thousands of service events, and in full each of them repeats its member's instances. */
static bool wants_briefly(const struct monitor *monitor, const struct agent_event *event) {
    return monitor->is_brief && agent_event_is_about_service(event);
}

/* The caller frees the text. */
static char *format_event(const struct monitor *monitor, const struct agent_event *event, const char *time) {
    if (wants_briefly(monitor, event)) {
        return agent_event_format_briefly(event, time);
    }
    return json_line(agent_event_describe(event, time));
}

static json_t *describe_line(const char *time, const struct log_line *line) {
    json_t *object = json_object();
    json_put(object, "time", json_string(time));
    json_put(object, "kind", json_string("log"));
    json_put(object, "level", json_string(log_level_names[line->level]));
    json_put(object, "message", json_text(line->message));
    return object;
}

/* Frames the JSON for this client, without the final newline. `number` is its number in the history. The caller frees
 * the text. */
static char *frame_line(const struct monitor *monitor, uint64_t number, bool is_past, const char *json) {
    size_t size = strlen(json) + 100;
    char *text = memory_resize(NULL, size, 1), id[50] = "";
    if (!monitor->is_stream) {
        return memcpy(text, json, strlen(json) + 1);
    }
    if (number != NO_NUMBER) {
        snprintf(id, sizeof id, "id: %" PRIu64 "-%" PRIu64 "\n", monitor->agent->history.started_at, number);
    }
    snprintf(text, size, "%s%sdata: %s\n", is_past ? "event: past\n" : "", id, json);
    return text;
}

static size_t count_unread_bytes(const struct agent *agent) {
    size_t size = 0;
    LIST_EACH (monitor, &agent->monitors, const struct monitor, link) {
        size += http_unread_size(monitor->request);
    }
    return size;
}

/* Returns false if the client has fallen behind. The events of one change are all sent in one turn of the loop, faster
 * than a client can read them. So brief streams share a further allowance. Full streams do not, because building that
 * many full events would stall the loop. */
static bool try_to_send(struct monitor *monitor, const char *text) {
    if (http_send_line(monitor->request, text)) {
        return true;
    }
    if (!monitor->is_brief || count_unread_bytes(monitor->agent) > BURST_MAX) {
        return false;
    }
    http_queue_line(monitor->request, text);
    return true;
}

/* The caller frees the text. */
static char *frame_loss(const struct monitor *monitor, const char *message) {
    char time[LOG_TIME_SIZE];
    json_t *object = json_object();
    json_put(object, "time", json_string(log_time(time)));
    json_put(object, "kind", json_string("lost"));
    json_put(object, "message", json_string(message));
    char *json = json_line(object), *text = frame_line(monitor, NO_NUMBER, false, json);
    free(json);
    return text;
}

/* A client that falls behind gets one final line instead of everything that it misses. */
static void send_text(struct monitor *monitor, const char *text) {
    if (!monitor->is_over && monitor->backlog != NULL) {
        add_line(&monitor->backlog->live, memory_copy(text));
        return;
    }
    if (monitor->is_over || try_to_send(monitor, text)) {
        return;
    }
    char *last = frame_loss(monitor, "fell behind: events were lost");
    monitor->is_over = true;
    http_send_last_line(monitor->request, last);
    free(last);
}

static void publish(struct monitor *monitor, uint64_t number, const char *json) {
    char *text = frame_line(monitor, number, false, json);
    send_text(monitor, text);
    free(text);
}

/* Each form of the line is built only when the first client wants it. */
void api_publish_event(struct agent *agent, const struct agent_event *event) {
    char time[LOG_TIME_SIZE];
    uint64_t number = history_add_event(&agent->history, log_time(time), event);
    char *full = NULL, *brief = NULL;
    LIST_EACH_SAFE (monitor, &agent->monitors, struct monitor, link) {
        if (monitor->is_over || !wants_event(monitor, event)) {
            continue;
        }
        char **line = wants_briefly(monitor, event) ? &brief : &full;
        if (*line == NULL) {
            *line = format_event(monitor, event, time);
        }
        publish(monitor, number, *line);
    }
    free(full);
    free(brief);
}

void api_publish_log_line(void *context, const char *time, const struct log_line *line) {
    struct agent *agent = context;
    uint64_t number = history_add_line(&agent->history, time, line);
    char *json = NULL;
    LIST_EACH_SAFE (monitor, &agent->monitors, struct monitor, link) {
        if (monitor->is_over || !wants_line(monitor, line)) {
            continue;
        }
        if (json == NULL) {
            json = json_line(describe_line(time, line));
        }
        publish(monitor, number, json);
    }
    free(json);
}

/* A client cannot tell a stop from an outage by the end of its stream. It also learns why it has no leader from now on:
 * an agent that leaves says so to its handlers, although another member may lead. */
static void send_stop(struct monitor *monitor) {
    char text[LOG_TIME_SIZE + 100];
    const char *time = monitor->agent->history.stopped_at;
    if (monitor->wants_stop && time[0] != '\0') {
        snprintf(text, sizeof text, "event: stopping\ndata: {\"time\":\"%s\",\"kind\":\"stopping\"}\n", time);
        send_text(monitor, text);
    }
}

void api_publish_stop(struct agent *agent) {
    (void)log_time(agent->history.stopped_at);
    LIST_EACH_SAFE (monitor, &agent->monitors, struct monitor, link) {
        send_stop(monitor);
    }
}

/* Heartbeats let both the client and the agent detect a dead connection. */
static void on_heartbeat(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    LIST_EACH_SAFE (monitor, &agent->monitors, struct monitor, link) {
        if (monitor->is_stream) {
            send_text(monitor, "event: heartbeat\ndata: {}\n");
        }
    }
}

/* The timer runs only while somebody listens. */
static void start_heartbeat(struct agent *agent) {
    if (agent->heartbeat == NULL) {
        agent->heartbeat = memory_zeroed(1, sizeof *agent->heartbeat);
        (void)uv_timer_init(&agent->loop, agent->heartbeat);
        agent->heartbeat->data = agent;
        (void)uv_timer_start(agent->heartbeat, on_heartbeat, HEARTBEAT_MS, HEARTBEAT_MS);
    }
}

/* ---- History ---- */

static bool wants(const struct monitor *monitor, const struct past *past) {
    return past->is_line ? wants_line(monitor, &past->line) : wants_event(monitor, &past->event);
}

static char *format_past(const struct monitor *monitor, const struct past *past) {
    if (past->is_line) {
        return json_line(describe_line(past->time, &past->line));
    }
    return format_event(monitor, &past->event, past->time);
}

static bool read_more_history(void *context, struct http_body *unused) {
    struct monitor *monitor = context;
    struct backlog *backlog = monitor->backlog;
    const struct history *history = &monitor->agent->history;
    struct history_position position = history_end(history);
    (void)unused;
    for (unsigned count = 0; count < PAST_PER_STEP;) {
        const struct past *past = history_previous(history, &position);
        if (past == NULL || past->number < backlog->range.from || backlog->past.count >= backlog->range.last) {
            return false;
        }
        if (past->number < backlog->before && wants(monitor, past)) {
            char *json = format_past(monitor, past);
            add_line(&backlog->past, frame_line(monitor, past->number, true, json));
            free(json);
            backlog->before = past->number;
            count++;
        }
    }
    return true;
}

/* Returns true if entries that the client may want have been overwritten, from this sequence number on. */
static bool has_overwritten_since(const struct monitor *monitor, uint64_t from) {
    const uint64_t *lost_before = monitor->agent->history.lost_before;
    const bool lacks_events = lost_before[HISTORY_EVENTS] > from || lost_before[HISTORY_SERVICE_EVENTS] > from;
    return (lacks_events && monitor->events[0] != '\0') ||
           (lost_before[HISTORY_LINES] > from && monitor->log_level >= 0);
}

/* Returns NULL unless a client that resumes may have missed more than the backlog has. */
static const char *explain_gap(const struct monitor *monitor) {
    const struct history_range *range = &monitor->backlog->range;
    if (range->has_unknown_id) {
        return "Last-Event-ID is not of this run of the agent: events may be lost";
    }
    if (range->from > 0 && has_overwritten_since(monitor, range->from)) {
        return "Last-Event-ID is older than the history: events may be lost";
    }
    return NULL;
}

/* The notice comes first. Its empty ID makes the client forget its own, so that it gets the notice only once. */
static void report_gap(struct monitor *monitor) {
    const char *message = explain_gap(monitor);
    if (message != NULL) {
        add_line(&monitor->backlog->past, frame_loss(monitor, message));
        add_line(&monitor->backlog->past, memory_copy("id: "));
    }
}

/* Returns the line at this position of the stream. */
static const char *line_at(const struct backlog *backlog, size_t index) {
    size_t past_count = backlog->past.count;
    return index < past_count ? backlog->past.texts[past_count - 1 - index] : backlog->live.texts[index - past_count];
}

/* The caller frees the text. */
static char *join_lines(const struct backlog *backlog) {
    size_t count = backlog->past.count + backlog->live.count, size = 1;
    for (size_t i = 0; i < count; i++) {
        size += strlen(line_at(backlog, i)) + 1;
    }
    char *text = memory_resize(NULL, size, 1), *end = text;
    for (size_t i = 0; i < count; i++) {
        end = stpcpy(end, line_at(backlog, i));
        *end++ = '\n';
    }
    *end = '\0';
    return text;
}

/* ---- Event filters ---- */

/* "log" or "log:warning". Returns false if it is something else. */
static bool read_log_level(struct monitor *monitor, const char *text) {
    if (strcmp(text, "log") == 0) {
        monitor->log_level = SELKIE_LOG_INFO;
        return true;
    }
    for (int level = 0; log_level_names[level] != NULL && strncmp(text, "log:", 4) == 0; level++) {
        if (strcmp(text + 4, log_level_names[level]) == 0) {
            monitor->log_level = level;
            return true;
        }
    }
    return false;
}

/* Each event is compared with all filters, so a client must not have any number of them. */
static bool add_handler(struct monitor *monitor, const char *handler, struct error *error) {
    if (!handler_check(handler, error)) {
        return false;
    }
    if (!text_list_append(monitor->events, sizeof monitor->events, handler)) {
        return error_set(error, "the event filters exceed the limit of %d characters in total", FILTERS_SIZE - 2);
    }
    return true;
}

static bool add_filter(struct monitor *monitor, const char *text, struct error *error) {
    if (read_log_level(monitor, text)) {
        return true;
    }
    if (monitor->is_stream && strcmp(text, "stopping") == 0) {
        monitor->wants_stop = true;
        return true;
    }
    if (strncmp(text, "log:", 4) == 0) {
        return error_set(error, "\"%s\": log:error, log:warning or log:info is expected", text);
    }
    char prefix[KV_KEY_SIZE];
    if (handler_kv_prefix(text, prefix)) { /* the history must never hold values */
        return error_set(error, "changes of the store are not events: use `selkie kv watch` or /v1/kv/watch");
    }
    char *handler = plain_join_pair(text, "-"); /* as --on would have it */
    bool good = add_handler(monitor, handler, error);
    free(handler);
    return good;
}

static bool want_all(struct monitor *monitor, struct error *error) {
    monitor->log_level = SELKIE_LOG_INFO;
    return add_handler(monitor, "*,member-impairment,service,leader:*=-", error);
}

bool request_may_read_store(const struct agent *agent, const struct http_request *request) {
    const struct client_socket *socket = client_socket_of(request);
    if (socket != NULL) {
        return selkie_rights_allow(socket->setting->rights, "store-read");
    }
    return !http_request_server(request)->is_tcp || access_may_read_store(&agent->http_tokens, request);
}

static struct monitor *new_monitor(struct agent *agent, struct http_request *request, bool is_stream) {
    struct monitor *monitor = memory_zeroed(1, sizeof *monitor);
    monitor->agent = agent;
    monitor->request = request;
    monitor->log_level = -1;
    monitor->may_read_store = request_may_read_store(agent, request);
    monitor->is_stream = is_stream;
    return monitor;
}

/* The client may disconnect at any time, which frees the monitor. */
static void begin_stream(void *context) {
    struct monitor *monitor = context;
    struct http_request *request = monitor->request;
    const char *type = monitor->is_stream ? "text/event-stream" : "application/x-ndjson";
    const bool follows = monitor->backlog->range.follows;
    report_gap(monitor);
    char *text = join_lines(monitor->backlog);
    free_backlog(monitor);
    if (follows) {
        http_begin_lines(request, type, text, on_client_left, monitor);
        free(text);
    } else {
        /* The history has no last line, so only Content-Length tells the client whether it is complete. */
        on_client_left(monitor);
        http_respond(request, 200, type, text, strlen(text));
    }
}

static void start_monitor(struct monitor *monitor, const struct history_range *history_range) {
    struct agent *agent = monitor->agent;
    monitor->backlog = memory_zeroed(1, sizeof *monitor->backlog);
    *monitor->backlog = (struct backlog){.range = *history_range, .before = agent->history.count};
    list_prepend(&agent->monitors, &monitor->link);
    monitor->is_over = !history_range->follows;
    if (monitor->is_stream) {
        start_heartbeat(agent);
        send_stop(monitor);
    }
    http_respond_in_slices(
        monitor->request, NULL,
        (struct http_producer){
            .step = read_more_history, .release = on_client_left, .context = monitor, .respond = begin_stream});
}

/* ---- POST /v1/monitor ---- */

static bool read_events(struct monitor *monitor, const json_t *events, struct error *error) {
    size_t i;
    const json_t *event;
    if (events != NULL && !json_is_array(events)) {
        return error_set(error, "\"events\" is not a list of strings");
    }
    if (json_array_size(events) == 0) {
        return want_all(monitor, error);
    }
    json_array_foreach(events, i, event) {
        const char *text = json_string_value(event);
        if (text == NULL) {
            return error_set(error, "\"events\" is not a list of strings");
        }
        if (!add_filter(monitor, text, error)) {
            return false;
        }
    }
    return true;
}

static bool read_history_range(struct history_range *history_range, const json_t *body, struct error *error) {
    const json_t *last = json_object_get(body, "last"), *follow = json_object_get(body, "follow");
    if (last != NULL && !(json_is_integer(last) && json_integer_value(last) >= 0)) {
        return error_set(error, "\"last\" is not a whole number of 0 or more");
    }
    if (follow != NULL && !json_is_boolean(follow)) {
        return error_set(error, "\"follow\" is not true or false");
    }
    history_range->last = (size_t)json_integer_value(last);
    history_range->follows = follow != NULL ? json_is_true(follow) : last == NULL;
    return true;
}

static bool read_brief_field(struct monitor *monitor, const json_t *brief, struct error *error) {
    if (brief != NULL && !json_is_boolean(brief)) {
        return error_set(error, "\"brief\" is not true or false");
    }
    monitor->is_brief = json_is_true(brief);
    return true;
}

void post_monitor(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"events", "last", "follow", "brief", NULL};
    struct error error = {0};
    struct history_range history_range = {.last = 0};
    if (count_monitors(agent, false) == MONITORS_MAX) {
        respond_error(request, 503, "too many monitors are connected");
        return;
    }
    json_t *body = read_object(request, fields);
    if (body == NULL) {
        return;
    }
    struct monitor *monitor = new_monitor(agent, request, false);
    if (read_events(monitor, json_object_get(body, "events"), &error) &&
        read_brief_field(monitor, json_object_get(body, "brief"), &error) &&
        read_history_range(&history_range, body, &error)) {
        start_monitor(monitor, &history_range);
    } else {
        free(monitor);
        respond_error(request, 400, error.text);
    }
    json_decref(body);
}

/* ---- GET /v1/events ---- */

static bool read_number(const char *text, uint64_t *number, char end) {
    char *after;
    *number = strtoull(text, &after, 10);
    return after != text && text[0] != '-' && *after == end;
}

static bool read_brief_parameter(struct monitor *monitor, const char *value, struct error *error) {
    if (strcmp(value, "true") != 0 && strcmp(value, "false") != 0) {
        return error_set(error, "\"brief\" is not true or false");
    }
    monitor->is_brief = strcmp(value, "true") == 0;
    return true;
}

/* "last=200&brief=true&event=member-failed&event=log:warning" */
static bool read_query(struct monitor *monitor, char *query, struct history_range *history_range, struct error *error) {
    static const char *const names[] = {"last", "event", "brief", NULL};
    const char *name, *value;
    bool good = true, is_choice = false;
    while (good && http_target_next(&query, &name, &value)) {
        if (strcmp(name, "last") == 0) {
            uint64_t last;
            good = read_number(value, &last, '\0') || error_set(error, "\"last\" is not a whole number of 0 or more");
            history_range->last = last < SIZE_MAX ? (size_t)last : SIZE_MAX;
        } else if (strcmp(name, "event") == 0) {
            is_choice = true;
            good = add_filter(monitor, value, error);
        } else if (strcmp(name, "brief") == 0) {
            good = read_brief_parameter(monitor, value, error);
        } else {
            good = suggestion_refuse("parameter", name, names, error);
        }
    }
    return good && (is_choice || want_all(monitor, error));
}

/* A client that reconnects gets what it missed. Its event ID is meaningless after a restart of the agent. */
static void resume_after(const struct agent *agent, const char *last_id, struct history_range *history_range) {
    const char *dash = strchr(last_id, '-');
    uint64_t started_at, number;
    if (dash != NULL && read_number(last_id, &started_at, '-') && read_number(dash + 1, &number, '\0') &&
        started_at == agent->history.started_at && number < agent->history.count) {
        history_range->last = SIZE_MAX;
        history_range->from = number + 1;
    } else {
        history_range->has_unknown_id = last_id[0] != '\0';
    }
}

/* Ends the oldest stream whose client may have gone. The next heartbeat would find out, but only after seconds. */
static void reclaim_stream(const struct agent *agent) {
    struct http_request *oldest = NULL;
    LIST_EACH (monitor, &agent->monitors, const struct monitor, link) { /* newest first */
        if (monitor->is_stream && monitor->backlog == NULL && http_client_may_be_gone(monitor->request)) {
            oldest = monitor->request;
        }
    }
    if (oldest != NULL) {
        http_abort_lines(oldest);
    }
}

void get_events(struct agent *agent, struct http_request *request) {
    struct error error;
    struct history_range history_range = {.follows = true};
    if (strcmp(request->method, "HEAD") == 0) {
        http_respond(request, 200, "text/event-stream", NULL, 0);
        return;
    }
    if (count_monitors(agent, true) == MONITORS_MAX) {
        reclaim_stream(agent);
    }
    if (count_monitors(agent, true) == MONITORS_MAX) {
        respond_error(request, 503, "too many clients are connected");
        return;
    }
    struct monitor *monitor = new_monitor(agent, request, true);
    char *query = memory_copy(request->query);
    if (read_query(monitor, query, &history_range, &error)) {
        resume_after(agent, http_request_field(request, HTTP_LAST_EVENT_ID), &history_range);
        start_monitor(monitor, &history_range);
    } else {
        free(monitor);
        respond_error(request, 400, error.text);
    }
    free(query);
}
