#define _GNU_SOURCE /* fgetpwent */

#include "agent/api/audit.h"

#include <pwd.h>
#include <stdio.h>

enum { USER_SIZE = 128 };

/* getpwuid may ask a directory server, and the event loop must not wait for that. */
static void describe_user(char text[USER_SIZE], uid_t uid) {
    snprintf(text, USER_SIZE, "uid %lu", (unsigned long)uid);
#ifdef __linux__
    FILE *file = fopen("/etc/passwd", "re");
    if (file == NULL) {
        return;
    }
    const struct passwd *user = fgetpwent(file);
    while (user != NULL && user->pw_uid != uid) {
        user = fgetpwent(file);
    }
    if (user != NULL) {
        snprintf(text, USER_SIZE, "uid %lu (%.64s)", (unsigned long)uid, user->pw_name);
    }
    (void)fclose(file);
#endif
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

/* The subject comes last, so that it cannot pose as the user. */
void audit_log(const struct agent *agent, struct requester requester, const char *subject) {
    const char *socket = requester.socket != NULL ? requester.socket->setting->path : "the control socket";
    char user[USER_SIZE] = "an unknown user";
    if (requester.has_uid) {
        describe_user(user, requester.uid);
    }
    log_write(&agent->options.log, SELKIE_LOG_INFO, "%s on %s: %s%s%s", user, socket, requester.route,
              subject[0] != '\0' ? " " : "", subject);
}
