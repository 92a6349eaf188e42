#include "agent/settings/warnings.h"

#include "agent/checks/target.h"
#include "agent/programs/invocation.h"

#include <stdio.h>
#include <string.h>

static void warn_of_shell_syntax(const char *setting, const char *noun, const char *program, struct origins *origins) {
    struct invocation invocation = invocation_make(program, false);
    struct error message;
    if (invocation.has_shell_syntax) {
        error_set(&message, "the %s %s: " SHELL_SYNTAX_ADVICE, noun, invocation.name);
        origins_locate_value(origins, setting, program, &message);
        origins_add_notice(origins, SELKIE_LOG_ERROR, &message);
    }
    invocation_free(&invocation);
}

/* host= and status= are left out: they mean nothing to a program's check, and programs such as psql take them. */
static void warn_of_late_options(const char *check, struct origins *origins) {
    static const char *const options[] = {"every=", "timeout=", "failures=", "grace=", NULL};
    struct target target;
    struct error message;
    if (!target_read(&target, check_target(check), &message) || target.kind != TARGET_PROGRAM) {
        return;
    }
    struct invocation invocation = invocation_make(target.program, false);
    for (size_t i = 0; invocation.words[i] != NULL; i++) {
        for (const char *const *option = options; *option != NULL; option++) {
            if (strncmp(invocation.words[i], *option, strlen(*option)) == 0) {
                error_set(&message, "the check %s gets %s as an argument: options of a check go before the program",
                          invocation.name, *option);
                origins_locate_value(origins, "check", target.program, &message);
                origins_add_notice(origins, SELKIE_LOG_WARNING, &message);
            }
        }
    }
    invocation_free(&invocation);
}

static void warn_of_hidden_tags(const struct agent_options *options, struct origins *origins) {
    const char *service = tag_list_find(&options->tags, "service", strlen("service"));
    const char *port = tag_list_find(&options->tags, "port", strlen("port"));
    char text[INSTANCE_ID_SIZE];
    struct instance_id by_name, with_port;
    struct error message;
    if (service == NULL || port == NULL || !service_name_is_valid(service)) {
        return;
    }
    snprintf(text, sizeof text, "%s:%s", service, port);
    if (instance_id_read(&by_name, service, &message) && instance_id_read(&with_port, text, &message) &&
        !service_settings_have(options, &by_name) && !service_settings_have(options, &with_port)) {
        error_set(&message, "the tag port has no effect, because the service %s has another port: add --service %s",
                  service, text);
        origins_add_notice(origins, SELKIE_LOG_WARNING, &message);
    }
}

void settings_warn(const struct agent_options *options, struct origins *origins) {
    for (const char *text = options->handlers.texts; *text != '\0' && !options->serf_handlers;
         text += strlen(text) + 1) {
        warn_of_shell_syntax("on", "handler", handler_program(text), origins);
    }
    for (const char *text = options->seed_commands.texts; *text != '\0'; text += strlen(text) + 1) {
        warn_of_shell_syntax("join", "seed program", text, origins);
    }
    for (const char *text = options->checks.texts; *text != '\0'; text += strlen(text) + 1) {
        warn_of_late_options(text, origins);
    }
    warn_of_hidden_tags(options, origins);
    election_settings_warn(options, origins);
}
