/* `selkie reload`: reloads the agent's settings, and reports the result. */
#include "agent/client/client.h"
#include "agent/commands.h"

static void print_result(const json_t *result) {
    size_t i;
    const json_t *text;
    json_array_foreach(json_object_get(result, "warnings"), i, text) {
        fprintf(stderr, "selkie reload: warning: %s\n", json_string_value(text));
    }
    json_array_foreach(json_object_get(result, "waiting_for_restart"), i, text) {
        printf("%s changed: restart the agent to apply it\n", json_string_value(text));
    }
}

static int reload(void *options, const struct arguments *arguments, struct error *error) {
    (void)arguments;
    return client_show(options, "POST", "/v1/reload", print_result, error);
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
