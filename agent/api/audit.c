#include "agent/api/audit.h"

#include "agent/http/respond.h"

#include <stdio.h>
#include <string.h>

enum { USER_SIZE = 128, PASSWD_LINE_SIZE = 4096, ACTION_SIZE = 640, SUMMARY_MS = 60000 };

/* A line of /etc/passwd begins with NAME:PASSWORD:UID: */
static bool is_line_of_user(const char *line, uid_t uid) {
    char field[sizeof ":18446744073709551615:"];
    const int length = snprintf(field, sizeof field, ":%lu:", (unsigned long)uid);
    const char *name_end = strchr(line, ':');
    const char *password_end = name_end != NULL ? strchr(name_end + 1, ':') : NULL;
    return line[0] != '#' && password_end != NULL && strncmp(password_end, field, (size_t)length) == 0;
}

/* getpwuid may ask a directory server, and the event loop must not wait for that. */
static void describe_user(char text[USER_SIZE], uid_t uid) {
    char line[PASSWD_LINE_SIZE];
    snprintf(text, USER_SIZE, "uid %lu", (unsigned long)uid);
    FILE *file = fopen("/etc/passwd", "re");
    if (file == NULL) {
        return;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        if (is_line_of_user(line, uid)) {
            line[strcspn(line, ":")] = '\0';
            snprintf(text, USER_SIZE, "uid %lu (%.64s)", (unsigned long)uid, line);
            break;
        }
    }
    (void)fclose(file);
}

struct client_socket *client_socket_of(const struct http_request *request) {
    const struct http_server *server = http_request_server(request);
    return server->is_client_socket ? server->context : NULL;
}

struct requester requester_of(const struct http_request *request) {
    struct requester requester = {
        .socket = client_socket_of(request), .has_uid = request->has_uid, .uid = request->uid};
    snprintf(requester.route, sizeof requester.route, "%s %s", request->method, request->path);
    return requester;
}

/* ---- Repeats ----
 *
 * agent->audit_lines maps what identifies a line to an array of these two. */
enum { LINE_TEXT, LINE_REPEATS };

/* The count comes first, so that a subject cannot pose as a count. A line that was not repeated is forgotten. */
static void summarize_repeats(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    const char *key;
    json_t *line;
    void *next;
    json_object_foreach_safe(agent->audit_lines, next, key, line) {
        json_t *repeats = json_array_get(line, LINE_REPEATS);
        if (json_integer_value(repeats) == 0) {
            (void)json_object_del(agent->audit_lines, key);
        } else {
            log_write(&agent->options.log, SELKIE_LOG_INFO, "%lld more from %s", (long long)json_integer_value(repeats),
                      json_string_value(json_array_get(line, LINE_TEXT)));
            (void)json_integer_set(repeats, 0);
        }
    }
    if (json_object_size(agent->audit_lines) == 0) {
        (void)uv_timer_stop(timer);
    }
}

static void remember_line(struct agent *agent, const char *key, const char *text) {
    json_t *line = json_array();
    json_append(line, json_text(text));
    json_append(line, json_count(0));
    const bool is_kept = json_object_set_new_nocheck(agent->audit_lines, key, line) == 0;
    if (is_kept && !uv_is_active((uv_handle_t *)&agent->audit_timer)) {
        (void)uv_timer_start(&agent->audit_timer, summarize_repeats, SUMMARY_MS, SUMMARY_MS);
    }
}

void audit_start(struct agent *agent) {
    agent->audit_lines = json_object();
    (void)uv_timer_init(&agent->loop, &agent->audit_timer);
    agent->audit_timer.data = agent;
}

void audit_stop(struct agent *agent) {
    if (agent->audit_timer.data != NULL) {
        summarize_repeats(&agent->audit_timer);
        json_decref(agent->audit_lines);
        agent->audit_lines = NULL;
        agent->audit_timer.data = NULL;
        uv_close((uv_handle_t *)&agent->audit_timer, NULL);
    }
}

/* ---- Logging ---- */

/* The subject comes last, so that it cannot pose as the user. */
void audit_log(struct agent *agent, struct requester requester, const char *subject) {
    const char *socket = requester.socket != NULL ? requester.socket->setting->path : "the control socket";
    char user[USER_SIZE] = "an unknown user", action[ACTION_SIZE], key[USER_SIZE + ACTION_SIZE], text[sizeof key];
    snprintf(action, sizeof action, " on %s: %s%s%s", socket, requester.route, subject[0] != '\0' ? " " : "", subject);
    snprintf(key, sizeof key, "%lld%s", requester.has_uid ? (long long)requester.uid : -1, action);
    json_t *repeats = json_array_get(json_object_get(agent->audit_lines, key), LINE_REPEATS);
    if (repeats != NULL) {
        (void)json_integer_set(repeats, json_integer_value(repeats) + 1);
        return;
    }
    if (requester.has_uid) {
        describe_user(user, requester.uid);
    }
    snprintf(text, sizeof text, "%s%s", user, action);
    remember_line(agent, key, text);
    log_write(&agent->options.log, SELKIE_LOG_INFO, "%s", text);
}

/* The line has only the path of a route, since a client could vary the method or the subject without limit. */
void audit_refuse(struct http_request *request, const char *message) {
    struct requester requester = requester_of(request);
    if (requester.socket != NULL) {
        snprintf(requester.route, sizeof requester.route, "refused %s", request->path);
        audit_log(requester.socket->agent, requester, "");
    }
    respond_error(request, 403, message);
}
