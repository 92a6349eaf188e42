/* `selkie drain` and `selkie undrain`: take services of this machine out of rotation, and put them back. */
#include "agent/client/member_list.h"
#include "agent/client/member_query.h"
#include "agent/commands.h"
#include "selkie/schedule.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PAUSE_US 100000

enum { SERVICES_AT_ONCE = 100 };

struct drain_options {
    struct client_options common;
    uint64_t timeout_us;
};

static const struct setting drain_settings[] = {
    {"timeout", "TIME", "how long to wait until the change has reached all members (30s)",
     SETTING_FIELD(struct drain_options, timeout_us, SETTING_DURATION, 0, DURATION_MAX_US)},
    SETTING_END};

/* ---- Waiting for propagation ---- */

/* Members that have the latest data of this member give the same answer as its own agent. */
static bool all_know(json_t *answers, const char *own_address, struct error *error) {
    const char *own = member_text(answers, own_address), *address;
    json_t *answer;
    json_object_foreach(answers, address, answer) {
        if (strcmp(json_string_value(answer), own) != 0 || *own == '\0') {
            return error_set(error, "done, but the change has not reached %s yet", address);
        }
    }
    return true;
}

static int wait_until_known(const struct drain_options *options, const char *address, struct error *error) {
    static const struct timespec pause = {.tv_nsec = PAUSE_US * 1000L};
    const struct member_query query = {.name = "selkie:view", .payload = address};
    uint64_t begin = selkie_clock_us();
    for (;;) {
        int code;
        json_t *answers = member_query_send(&options->common, &query, &code, error);
        if (answers == NULL) {
            return code;
        }
        bool is_known = all_know(answers, address, error);
        json_decref(answers);
        if (is_known) {
            error->text[0] = '\0'; /* from an earlier poll */
            return EXIT_SUCCESS;
        }
        if (selkie_clock_us() - begin >= options->timeout_us) {
            return EXIT_FAILURE;
        }
        (void)nanosleep(&pause, NULL);
    }
}

/* ---- The commands ---- */

static int change(const struct drain_options *options, const struct arguments *arguments, const char *target,
                  struct error *error) {
    int code;
    for (size_t i = 0; i < arguments->word_count; i++) {
        json_t *body = json_object();
        json_put(body, "service", json_text(arguments->words[i].text));
        json_t *answer = client_request(&options->common, "POST", target, body, &code, error);
        if (answer == NULL) {
            return code;
        }
        json_decref(answer);
    }
    json_t *agent = client_request(&options->common, "GET", "/v1/agent", NULL, &code, error);
    if (agent != NULL) {
        code = wait_until_known(options, member_text(agent, "address"), error);
        json_decref(agent);
    }
    return code;
}

static int drain(void *options, const struct arguments *arguments, struct error *error) {
    return change(options, arguments, "/v1/drain", error);
}

static int undrain(void *options, const struct arguments *arguments, struct error *error) {
    return change(options, arguments, "/v1/undrain", error);
}

const struct command drain_command = {
    .name = "drain",
    .summary = "take a service of this machine out of rotation",
    .main = client_main,
    .words = "SERVICE...",
    .description =
        "Takes services of this machine out of rotation, for example before a deployment. Returns when the change\n"
        "has reached all members. The services stay drained until `selkie undrain`, even across a restart if the\n"
        "agent has a snapshot.\n",
    .flags = {.title = "Waiting", .settings = drain_settings},
    .least_words = 1,
    .most_words = SERVICES_AT_ONCE,
    .options = &(struct drain_options){.timeout_us = 30000000},
    .run = drain};

const struct command undrain_command = {
    .name = "undrain",
    .summary = "put a drained service back into rotation",
    .main = client_main,
    .words = "SERVICE...",
    .description =
        "Puts services that `selkie drain` took out back into rotation. Returns when the change has reached all\n"
        "members.\n",
    .flags = {.title = "Waiting", .settings = drain_settings},
    .least_words = 1,
    .most_words = SERVICES_AT_ONCE,
    .options = &(struct drain_options){.timeout_us = 30000000},
    .run = undrain};
