/* `selkie report`: renews the TTL check of an instance of this machine. */
#include "agent/checks/named_check.h"
#include "commands/client.h"
#include "commands/commands.h"

#include <stdlib.h>
#include <string.h>

struct report_options {
    struct client_options common;
    char check[CHECK_ID_MAX + 1], output[CHECK_OUTPUT_MAX + 1];
};

/* The status matters more than its explanation, so a long text is truncated, as the agent would do. */
static bool read_output(void *values, const struct setting *setting, const char *text, struct error *error) {
    struct report_options *options = values;
    (void)setting;
    (void)error;
    size_t length = strnlen(text, CHECK_OUTPUT_MAX);
    while (length > 0 && (text[length] & 0xc0) == 0x80) { /* the middle of a UTF-8 character */
        length--;
    }
    memcpy(options->output, text, length);
    options->output[length] = '\0';
    return true;
}

static const struct setting report_settings[] = {
    {"check", "ID", "only the TTL check with this ID", SETTING_FIELD(struct report_options, check, SETTING_TEXT, 0, 0)},
    {"output", ARGUMENT_ANY_TEXT, "explains the status; truncated after 4 KiB",
     SETTING_READ(SETTING_TEXT_FUNCTION, read_output, 0)},
    SETTING_END};

static int report(void *values, const struct arguments *arguments, struct error *error) {
    const struct report_options *options = values;
    enum check_status state;
    if (!check_status_read(&state, arguments->words[1].text, error)) {
        return EXIT_USAGE;
    }
    json_t *body = json_object();
    json_put(body, "service", json_text(arguments->words[0].text));
    json_put(body, "status", json_text(check_status_name(state)));
    json_put(body, "check", options->check[0] != '\0' ? json_text(options->check) : json_null());
    json_put(body, "output", json_text(options->output));
    int code;
    json_t *answer = client_request(&options->common, "POST", "/v1/report", body, &code, error);
    if (answer == NULL) {
        return code;
    }
    if (*json_text_of(answer, "warning") != '\0') {
        fprintf(stderr, "selkie report: warning: a restart of the agent may undo this: %s\n",
                json_text_of(answer, "warning"));
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}

const struct command report_command = {
    .name = "report",
    .summary = "report the status of a TTL check",
    .main = client_main,
    .words = "SERVICE passing|warning|failing",
    .description =
        "Sets the status of the TTL checks of instances of this machine, and restarts their TTL. SERVICE is a\n"
        "name for all its instances, or NAME:PORT, NAME:HOST:PORT or id=ID for one.\n",
    .flags = {.title = "The report", .settings = report_settings},
    .least_words = 2,
    .most_words = 2,
    .options = &(struct report_options){.check = ""},
    .run = report};
