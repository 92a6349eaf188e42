/* `selkie reload`: reloads the agent's settings, and reports the result. */
#include "commands/client.h"
#include "commands/commands.h"

#include <stdlib.h>

struct reload_options {
    struct client_options common;
    bool force;
};

static const struct setting reload_flags[] = {
    {"force", NULL,
     "replace or remove a key, an authority or the credential even if members or records still depend on it",
     SETTING_FIELD(struct reload_options, force, SETTING_SWITCH, 0, 1)},
    SETTING_END};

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

static int reload(void *values, const struct arguments *arguments, struct error *error) {
    const struct reload_options *options = values;
    json_t *body = json_object();
    (void)arguments;
    json_put(body, "force", json_boolean(options->force));
    return client_show(&options->common, "POST", "/v1/reload", body, print_result, error);
}

const struct command reload_command = {
    .name = "reload",
    .summary = "reload the settings of the agent",
    .main = client_main,
    .description =
        "Makes the local agent reload its settings, and waits for the result. If any setting is invalid, the agent\n"
        "keeps all of its current settings.\n",
    .flags = {.title = "Migration", .settings = reload_flags},
    .options = &(struct reload_options){.force = false},
    .run = reload};
