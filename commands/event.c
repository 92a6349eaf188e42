/* `selkie event`: sends a custom event to all members. */
#include "commands/client.h"
#include "commands/commands.h"

#include <stdlib.h>

/* The payload may be empty, but the server has to get what the user wrote. */
static bool put_text(json_t *body, const char *field, const char *text, struct error *error) {
    json_t *string = json_string(text);
    if (string == NULL) {
        return error_set(error, "the %s is not UTF-8", field);
    }
    json_put(body, field, string);
    return true;
}

static int send_event(void *options, const struct arguments *arguments, struct error *error) {
    json_t *body = json_object();
    if (!put_text(body, "name", arguments->words[0].text, error) ||
        (arguments->word_count > 1 && !put_text(body, "payload", arguments->words[1].text, error))) {
        json_decref(body);
        return EXIT_USAGE;
    }
    return client_post(options, "/v1/event", body, error);
}

/* ---- The command ---- */

const struct command event_command = {
    .name = "event",
    .summary = "send a custom event to all members",
    .main = client_main,
    .words = "NAME [PAYLOAD]",
    .description =
        "Sends a custom event to all live members, including this one. An event has a name and an optional payload,\n"
        "which together are limited to 1,024 bytes. Each member receives the event once.\n",
    .least_words = 1,
    .most_words = 2,
    .options = &(struct client_options){.json = false},
    .run = send_event};
