/* `selkie status`: prints the agent's findings. */
#include "cli/printable.h"
#include "commands/client.h"
#include "commands/commands.h"

#include <stdlib.h>
#include <string.h>

enum { LINES_MAX = 20, WAIT_SECONDS = 2 };

static void print_finding(const json_t *finding) {
    const char *severity = json_text_of(finding, "severity");
    if (strcmp(severity, "ok") != 0) {
        printable_print("", severity);
        printf(": ");
    }
    printable_print("", json_text_of(finding, "text"));
    printable_print(" ", json_text_of(finding, "advice"));
    printf("\n");
}

static void print_findings(const json_t *findings) {
    const size_t count = json_array_size(findings);
    const size_t shown = count <= LINES_MAX ? count : LINES_MAX - 1;
    for (size_t i = 0; i < shown; i++) {
        print_finding(json_array_get(findings, i));
    }
    if (shown < count) {
        printf("and %zu more: `selkie status --json` lists all\n", count - shown);
    }
}

/* Exit status 1 promises a finding to a script, also if the agent is frozen, stopping or too old. */
static json_t *describe_no_answer(const struct error *error) {
    json_t *response = json_object(), *findings = json_array(), *finding = json_object();
    json_put(finding, "kind", json_string("no-answer"));
    json_put(finding, "severity", json_string("critical"));
    json_put(finding, "text", json_text(error->text));
    json_put(finding, "advice", json_null());
    json_put(finding, "brief", json_null());
    json_append(findings, finding);
    json_put(response, "healthy", json_false());
    json_put(response, "findings", findings);
    return response;
}

static int show_status(void *values, const struct arguments *arguments, struct error *error) {
    const struct client_options *options = values;
    int code;
    (void)arguments;
    json_t *response = client_request(options, "GET", "/v1/status", NULL, &code, error);
    if (response == NULL) {
        if (options->json && code == EXIT_FAILURE) {
            json_print(stdout, describe_no_answer(error));
        }
        return code;
    }
    const bool is_healthy = json_flag_of(response, "healthy");
    if (options->json) {
        json_print(stdout, response);
    } else {
        print_findings(json_object_get(response, "findings"));
        json_decref(response);
    }
    return is_healthy ? EXIT_SUCCESS : EXIT_FAILURE;
}

const struct command status_command = {
    .name = "status",
    .summary = "say whether all is well, or else what is wrong",
    .main = client_main,
    .description =
        "Prints one line if all is well. Otherwise it prints one finding per line, the likely cause first, each with\n"
        "the command or the section of the manual that helps. The exit status is 1 if there is a problem. A notice,\n"
        "such as maintenance, a drain or a suspect member, is no problem.\n",
    .options = &(struct client_options){.wait_s = WAIT_SECONDS},
    .run = show_status};
