#include "agent/client/maintenance.h"

#include "agent/client/leader.h"
#include "agent/client/member_list.h"
#include "agent/client/rotation.h"
#include "selkie/schedule.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PAUSE_US 100000

static int request_change(const struct client_options *options, bool is_enabled, const char *reason,
                          struct error *error) {
    int code;
    json_t *body = json_object();
    json_put(body, "enabled", json_boolean(is_enabled));
    json_put(body, "reason", *reason != '\0' ? json_text(reason) : json_null());
    json_t *answer = client_request(options, "POST", "/v1/maintenance", body, &code, error);
    if (answer == NULL) {
        return code;
    }
    if (*member_text(answer, "warning") != '\0') {
        fprintf(stderr, "selkie drain: warning: %s\n", member_text(answer, "warning"));
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}

static bool check_not_leading(const json_t *elections, struct error *error) {
    const json_t *election;
    size_t i;
    json_array_foreach(elections, i, election) {
        const char *state = member_text(election, "state"), *name = member_text(election, "name");
        if (strcmp(state, "leader") == 0 || strcmp(state, "stopping") == 0) {
            return error_set(error, "done, but this machine is still stopping its work as the leader%s%s",
                             *name != '\0' ? " of " : "", name);
        }
    }
    return true;
}

static int wait_until_stepped_down(const struct client_options *options, uint64_t deadline_us, struct error *error) {
    static const struct timespec pause = {.tv_nsec = PAUSE_US * 1000L};
    for (;;) {
        int code;
        json_t *answer = client_request(options, "GET", "/v1/elections", NULL, &code, error);
        if (answer == NULL) {
            return code;
        }
        bool is_done = check_not_leading(json_object_get(answer, "elections"), error);
        json_decref(answer);
        if (is_done) {
            error->text[0] = '\0'; /* from an earlier poll */
            return EXIT_SUCCESS;
        }
        if (selkie_clock_us() >= deadline_us) {
            return EXIT_FAILURE;
        }
        (void)nanosleep(&pause, NULL);
    }
}

int maintenance_begin(const struct client_options *options, const char *reason, uint64_t deadline_us,
                      struct error *error) {
    int code;
    json_t *before = rotation_list(options, &code, error);
    if (before == NULL) {
        return code;
    }
    json_t *elections = client_request(options, "GET", "/v1/elections", NULL, &code, error);
    code = elections != NULL ? request_change(options, true, reason, error) : code;
    if (code == EXIT_SUCCESS) {
        code = wait_until_stepped_down(options, deadline_us, error);
        code = code == EXIT_SUCCESS && !leader_check_all_stopped(options, elections, error) ? EXIT_FAILURE : code;
        code = code == EXIT_SUCCESS ? rotation_wait_until_known(options, deadline_us, error) : code;
        rotation_warn_if_not_stored(options, deadline_us);
    }
    rotation_warn_of_last(options, before);
    json_decref(before);
    json_decref(elections);
    return code;
}

int maintenance_end(const struct client_options *options, uint64_t deadline_us, struct error *error) {
    int code = request_change(options, false, "", error);
    if (code == EXIT_SUCCESS) {
        code = rotation_wait_until_healthy(options, NULL, deadline_us, error);
    }
    return code == EXIT_SUCCESS ? rotation_wait_until_known(options, deadline_us, error) : code;
}

void maintenance_warn_if_on(const struct client_options *options) {
    struct error ignored;
    int code;
    json_t *members = member_list_get(options, &code, &ignored);
    if (json_is_string(json_object_get(json_array_get(members, 0), "maintenance"))) { /* the first is this agent */
        fprintf(stderr, "selkie undrain: warning: this machine is in maintenance, so its services stay out of rotation "
                        "until `selkie undrain --all`\n");
    }
    json_decref(members);
}
