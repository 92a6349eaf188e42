#include "agent/settings/programs.h"

#include "agent/checks/named_check.h"
#include "agent/programs/invocation.h"

#include <stdlib.h>
#include <string.h>

/* A setting that names programs. */
struct program_list {
    const char *setting, *noun;
    const char *texts, *running_texts;           /* see base/text_list.h */
    const char *(*program_of)(const char *text); /* returns NULL if the text has no program */
    bool uses_shell;
};

static const char *program_of_check(const char *text) {
    struct target target;
    struct error ignored;
    if (!target_read(&target, check_target(text), &ignored)) {
        return NULL;
    }
    return target.program;
}

static const char *program_of_seed(const char *text) {
    return text;
}

static bool contains(const char *texts, const char *text) {
    while (*texts != '\0' && strcmp(texts, text) != 0) {
        texts += strlen(texts) + 1;
    }
    return *texts != '\0';
}

static bool can_run(const struct program_list *list, const char *program, const struct origins *origins,
                    struct error *error) {
    struct invocation invocation = invocation_make(program, list->uses_shell);
    struct target target = {.uses_tls = false};
    struct error ignored;
    bool is_check = list->program_of == program_of_check && target_read(&target, program, &ignored);
    const char *mistake = is_check ? target_mistake(&target) : NULL;
    const char *problem = mistake != NULL ? mistake : invocation_check(&invocation);
    if (problem != NULL) {
        error_set(error, "the %s %s cannot run: %s", list->noun, invocation.name, problem);
        origins_locate_value(origins, list->setting, program, error);
    }
    invocation_free(&invocation);
    return problem == NULL;
}

static bool check_list(const struct program_list *list, struct origins *origins, struct error *error) {
    for (const char *text = list->texts; *text != '\0'; text += strlen(text) + 1) {
        const char *program = list->program_of(text);
        struct error problem;
        if (program == NULL || can_run(list, program, origins, &problem)) {
            continue;
        }
        if (!contains(list->running_texts, text)) {
            *error = problem;
            return false;
        }
        origins_add_notice(origins, SELKIE_LOG_WARNING, &problem);
    }
    return true;
}

/* ---- The checks of Consul's files ---- */

static bool can_run_named(json_t *check, struct error *error) {
    struct target target;
    (void)named_check_read(&target, check, error); /* it was validated */
    const char *problem = target_problem(&target);
    if (problem == NULL) {
        return true;
    }
    char *name = target_public_name(&target);
    error_set(error, "the health check %s (%s) cannot run: %s", json_text_of(check, "id"), name, problem);
    free(name);
    return false;
}

/* A running agent only warns, as Consul does: configuration management often installs a script after its definition.
 * The check is critical until then. */
static bool check_named(const struct agent_options *options, bool is_running, const struct instance_spec *spec,
                        struct origins *origins, struct error *error) {
    const json_t *checks = json_object_get(spec->details, "checks");
    struct error problem;
    for (size_t i = 0; i < json_array_size(checks); i++) {
        json_t *check = json_array_get(checks, i);
        if (can_run_named(check, &problem)) {
            continue;
        }
        service_settings_locate(options, &spec->id, &problem);
        if (!is_running) {
            *error = problem;
            return false;
        }
        origins_add_notice(origins, SELKIE_LOG_WARNING, &problem);
    }
    return true;
}

/* ---- All programs ---- */

bool programs_check(const struct agent_options *options, const struct agent_options *running, struct origins *origins,
                    struct error *error) {
    const bool is_running = running != NULL;
    const struct program_list lists[] = {
        {"on", "handler", text_list_first(&options->handlers), is_running ? text_list_first(&running->handlers) : "",
         handler_program, options->serf_handlers},
        {"check", "health check", text_list_first(&options->checks.lines),
         is_running ? text_list_first(&running->checks.lines) : "", program_of_check, false},
        {"join", "seed program", options->seed_commands.texts, is_running ? running->seed_commands.texts : "",
         program_of_seed, false}};
    bool good = true;
    for (size_t i = 0; good && i < sizeof lists / sizeof *lists; i++) {
        good = check_list(&lists[i], origins, error);
    }
    const struct instance_spec *spec;
    for (struct service_cursor cursor = {0}; good && (spec = service_settings_next(options, &cursor)) != NULL;) {
        good = check_named(options, is_running, spec, origins, error);
    }
    return good;
}
