/* `selkie reload`: reloads the agent's settings, and reports the result. */
#include "agent/client/client.h"
#include "agent/commands.h"

#include <stdlib.h>

static void print_waiting(const json_t *names) {
    size_t i;
    const json_t *name;
    json_array_foreach(names, i, name) {
        printf("%s changed: restart the agent to apply it\n", json_string_value(name));
    }
}

static void print_warnings(const json_t *warnings) {
    size_t i;
    const json_t *warning;
    json_array_foreach(warnings, i, warning) {
        fprintf(stderr, "selkie reload: warning: %s\n", json_string_value(warning));
    }
}

static int reload(void *options, const struct arguments *arguments, struct error *error) {
    int code;
    (void)arguments;
    json_t *answer = client_request(options, "POST", "/v1/reload", NULL, &code, error);
    if (answer == NULL) {
        return code;
    }
    if (((struct client_options *)options)->json) {
        json_print(stdout, answer);
    } else {
        print_warnings(json_object_get(answer, "warnings"));
        print_waiting(json_object_get(answer, "waiting_for_restart"));
        json_decref(answer);
    }
    return EXIT_SUCCESS;
}

const struct command reload_command = {
    .name = "reload",
    .summary = "reload the settings of the agent",
    .main = client_main,
    .description =
        "Makes the local agent reload its settings, and waits for the result. If any setting is invalid, the agent\n"
        "keeps all of its current settings.\n",
    .options = &(struct client_options){.json = false},
    .run = reload};
