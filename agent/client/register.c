/* `selkie register` and `selkie deregister`: add and remove instances of this machine at run time. */
#include "agent/client/member_list.h"
#include "agent/client/registered_command.h"
#include "agent/commands.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

#define NOT_GIVEN UINT64_MAX
#define DRAIN_DELAY_US 2000000

enum { INSTANCES_AT_ONCE = 100 };

struct register_options {
    struct client_options common;
    struct definition definition;
    uint64_t drain_delay_us;
};

/* ---- Arguments ---- */

/* Flags are named like the options of the setting `service`, except that --tag means a member's tag in all commands. */
static bool read_option(void *values, const struct setting *setting, const char *text, struct error *error) {
    struct instance_spec *spec = &((struct register_options *)values)->definition.spec;
    return instance_spec_set(spec, strcmp(setting->name, "service-tag") == 0 ? "tag" : setting->name, text, error);
}

#define OPTION SETTING_READ(SETTING_TEXT_FUNCTION, read_option, 0)

static const struct setting register_settings[] = {
    {"service-tag", "TAG", "a tag of the instance, for TAG.NAME.service.selkie; can be repeated", OPTION},
    {"weight", "N", "the weight in SRV records (1)", OPTION},
    {"strict", NULL, "if all instances of the service fail, answer DNS queries with none of them",
     SETTING_FIELD(struct register_options, definition.spec.is_strict, SETTING_SWITCH, 0, 1)},
    {"check", "tcp", "check that the instance accepts connections", OPTION},
    {"check-path", "PATH", "check the instance with an HTTP request for this path", OPTION},
    {"check-port", "PORT", "the port to check (that of the instance)", OPTION},
    {"check-host", "NAME", "the Host header of the HTTP check", OPTION},
    {"check-status", "LIST", "the statuses that pass the HTTP check (200-299)", OPTION},
    {"check-every", "TIME", "the interval of the check (the agent's setting)", OPTION},
    {"check-timeout", "TIME", "the timeout of the check", OPTION},
    {"check-failures", "N", "how many checks in a row must fail", OPTION},
    {"check-grace", "TIME", "how long failures do not count while the instance is starting", OPTION},
    {"ttl", "TIME", "deregister after this time, unless the same command renews the registration",
     SETTING_FIELD(struct register_options, definition.ttl_us, SETTING_DURATION, DEFINITION_TTL_MIN_US,
                   DURATION_MAX_US)},
    {"drain-delay", "TIME", "with a command: the time between draining and passing on a signal to stop (2s)",
     SETTING_FIELD(struct register_options, drain_delay_us, SETTING_DURATION, 0, 3600000000)},
    SETTING_END};

/* Reads "tag=canary" or "strict", as in the setting `service`. */
static bool read_option_word(struct instance_spec *spec, const char *word, struct error *error) {
    size_t length = strcspn(word, "=");
    if (word[length] == '\0' && strcmp(word, "strict") != 0) {
        return error_set(error, "unexpected \"%s\": one instance is expected, and -- before a command", word);
    }
    char *key = memory_copy_part(word, length);
    bool good = instance_spec_set(spec, key, word[length] != '\0' ? word + length + 1 : NULL, error);
    free(key);
    return good;
}

/* Reads the words before `--` into the spec, which has the flags already. */
static bool read_instance(struct instance_spec *spec, const struct arguments *arguments, struct error *error) {
    size_t count = arguments->word_count - arguments->literal_count;
    struct instance_spec named;
    if (count == 0) {
        return error_set(error, "NAME:[ADDRESS:]PORT is expected before --");
    }
    bool good = instance_spec_init(&named, arguments->words[0].text, error);
    spec->id = named.id;
    for (size_t i = 1; good && i < count; i++) {
        good = read_option_word(spec, arguments->words[i].text, error);
    }
    return good && instance_spec_validate(spec, error);
}

static bool check_lifetime(const struct register_options *options, const struct arguments *arguments,
                           struct error *error) {
    if (!arguments->has_literals) {
        return options->drain_delay_us == NOT_GIVEN || error_set(error, "--drain-delay needs -- COMMAND");
    }
    if (arguments->literal_count == 0) {
        return error_set(error, "a command is expected after --");
    }
    if (options->common.json) {
        return error_set(error, "--json cannot be used with a command, which has the standard output to itself");
    }
    return options->definition.ttl_us == 0 ||
           error_set(error, "--ttl cannot be used with a command: the registration lasts as long as the command");
}

/* ---- The commands ---- */

static int register_once(const struct register_options *options, struct error *error) {
    int code;
    json_t *answer = client_request(&options->common, "POST", "/v1/register", definition_describe(&options->definition),
                                    &code, error);
    if (answer == NULL) {
        return code;
    }
    if (*member_text(answer, "warning") != '\0' && !json_is_true(json_object_get(answer, "renewed"))) {
        fprintf(stderr, "selkie register: warning: %s is registered, but may not survive a restart of the agent: %s\n",
                member_text(answer, "id"), member_text(answer, "warning"));
    }
    if (options->common.json) {
        json_print(stdout, json_incref(answer));
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}

static int register_instance(void *values, const struct arguments *arguments, struct error *error) {
    struct register_options *options = values;
    if (!read_instance(&options->definition.spec, arguments, error) || !check_lifetime(options, arguments, error)) {
        return EXIT_USAGE;
    }
    if (!arguments->has_literals) {
        return register_once(options, error);
    }
    uint64_t delay_us = options->drain_delay_us != NOT_GIVEN ? options->drain_delay_us : DRAIN_DELAY_US;
    options->definition.is_attached = true;
    return registered_command_run(&options->common, &options->definition, delay_us, arguments, error);
}

static int deregister_one(const struct client_options *options, const char *instances, json_t *removed,
                          struct error *error) {
    int code;
    json_t *body = json_object();
    json_put(body, "service", json_text(instances));
    json_t *answer = client_request(options, "POST", "/v1/deregister", body, &code, error);
    if (answer == NULL) {
        return code;
    }
    if (*member_text(answer, "warning") != '\0') {
        fprintf(stderr,
                "selkie deregister: warning: %s is deregistered, but may return after a restart of the agent: %s\n",
                instances, member_text(answer, "warning"));
    }
    (void)json_array_extend(removed, json_object_get(answer, "removed"));
    json_decref(answer);
    return EXIT_SUCCESS;
}

static int deregister_instances(void *values, const struct arguments *arguments, struct error *error) {
    const struct client_options *options = values;
    struct instance_id id;
    int code = EXIT_SUCCESS;
    for (size_t i = 0; i < arguments->word_count; i++) {
        if (!instance_id_read(&id, arguments->words[i].text, error)) {
            return EXIT_USAGE;
        }
    }
    json_t *result = json_object(), *removed = json_array();
    json_put(result, "removed", removed);
    for (size_t i = 0; i < arguments->word_count && code == EXIT_SUCCESS; i++) {
        code = deregister_one(options, arguments->words[i].text, removed, error);
    }
    for (size_t i = 0; i < json_array_size(removed) && code != EXIT_SUCCESS; i++) {
        fprintf(stderr, "selkie deregister: %s is deregistered\n", json_string_value(json_array_get(removed, i)));
    }
    if (options->json && code == EXIT_SUCCESS) {
        json_print(stdout, json_incref(result));
    }
    json_decref(result);
    return code;
}

const struct command register_command = {
    .name = "register",
    .summary = "add an instance of a service to this machine",
    .main = client_main,
    .words = "NAME:[ADDRESS:]PORT [-- COMMAND...]",
    .description =
        "Registers an instance of a service with the local agent, or replaces its registration. The registration\n"
        "lasts until `selkie deregister`, even across a restart if the agent has a snapshot.\n"
        "\n"
        "With a command, the instance is registered while the command runs. On SIGTERM, the instance is drained\n"
        "before the command receives the signal. The exit status is that of the command.\n",
    .flags = {.title = "The instance", .settings = register_settings},
    .least_words = 1,
    .most_words = SIZE_MAX,
    .options = &(struct register_options){.drain_delay_us = NOT_GIVEN},
    .run = register_instance};

const struct command deregister_command = {
    .name = "deregister",
    .summary = "remove a registered instance of a service",
    .main = client_main,
    .words = "SERVICE...",
    .description =
        "Removes instances that `selkie register` added. SERVICE is a name for all its registered instances, or\n"
        "NAME:PORT or NAME:ADDRESS:PORT for one. Instances of the agent's settings stay.\n"
        "\n"
        "It also forgets lost instances, which ends their alert. A name forgets those of all members.\n",
    .least_words = 1,
    .most_words = INSTANCES_AT_ONCE,
    .options = &(struct client_options){.json = false},
    .run = deregister_instances};
