/* `selkie event`: sends a custom event to all members. */
#include "commands/client.h"
#include "commands/commands.h"
#include "selkie/schedule.h"

#include <stdlib.h>

#define JOIN_WAIT_US SELKIE_S(10)

enum { POLL_MS = 100 };

/* The payload may be empty, but the server has to get what the user wrote. */
static bool put_text(json_t *body, const char *field, const char *text, struct error *error) {
    json_t *string = json_string(text);
    if (string == NULL) {
        return error_set(error, "the %s is not UTF-8", field);
    }
    json_put(body, field, string);
    return true;
}

/* An agent that has never joined refuses events, but at boot it is usually about to join. Returns an exit status, which
 * is also 0 after the timeout, because the agent's refusal has the reason. */
static int wait_for_join(const struct client_options *options, struct error *error) {
    const uint64_t deadline_us = selkie_clock_us() + JOIN_WAIT_US;
    for (;;) {
        int code;
        json_auto_t *agent = client_request(options, "GET", "/v1/agent", NULL, &code, error);
        if (agent == NULL) {
            return code;
        }
        if (!json_flag_of(agent, "awaits_first_machine") || !client_pause_before(deadline_us, POLL_MS)) {
            return 0;
        }
    }
}

static int send_event(void *options, const struct arguments *arguments, struct error *error) {
    json_t *body = json_object();
    if (!put_text(body, "name", arguments->words[0].text, error) ||
        (arguments->word_count > 1 && !put_text(body, "payload", arguments->words[1].text, error))) {
        json_decref(body);
        return EXIT_USAGE;
    }
    const int code = wait_for_join(options, error);
    if (code != 0) {
        json_decref(body);
        return code;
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
        "which together are limited to 1,024 bytes. Each member receives the event once.\n"
        "\n"
        "If the agent expects other machines and has not reached any since its start, the command waits up to 10\n"
        "seconds for that, and then fails without sending the event.\n",
    .least_words = 1,
    .most_words = 2,
    .options = &(struct client_options){.json = false},
    .run = send_event};
