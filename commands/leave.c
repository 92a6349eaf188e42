/* `selkie leave`: the agent leaves the cluster, and exits. */
#include "agent/elections/elections.h"
#include "commands/client.h"
#include "commands/commands.h"

#include <stdlib.h>

static int leave(void *options, const struct arguments *arguments, struct error *error) {
    int code;
    (void)arguments;
    json_t *answer = client_request(options, "POST", "/v1/leave", NULL, &code, error);
    if (answer == NULL) {
        return code;
    }
    const char *stop_error = json_string_value(json_object_get(answer, "stop_error"));
    bool good =
        json_flag_of(answer, "heard") ||
        error_set(error, "the agent left and exited, but no other member confirmed it: they may report a failure");
    if (stop_error != NULL) {
        good = error_set(error, "the agent left and exited, but its service may still run: %s", stop_error);
    }
    if (((struct client_options *)options)->json) {
        json_print(stdout, answer);
    } else {
        json_decref(answer);
    }
    return good ? EXIT_SUCCESS : EXIT_FAILURE;
}

const struct command leave_command = {
    .name = "leave",
    .summary = "leave the cluster gracefully and stop the agent",
    .main = client_main,
    .description =
        "Makes the local agent leave the cluster gracefully and exit. Waits until other members have confirmed it.\n"
        "A leader first stops its work, and the command fails if a handler could not do that.\n",
    .options = &(struct client_options){.takes_long = true, .extra_wait_s = STOP_TIMEOUT_MAX_US / SELKIE_S(1)},
    .run = leave};
