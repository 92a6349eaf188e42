/* Derives the checks of an own instance from its description and the settings (own_instance.h). */
#include "agent/services/own_instance.h"
#include "cli/memory.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { OWN_TARGET_SIZE = sizeof "https://:65535" + CHECK_PATH_SIZE };

/* Writes the instance's own check as a target (checks/target.h). Returns false if it has none. */
static bool write_own_target(const struct instance_spec *spec, char target[OWN_TARGET_SIZE]) {
    char port[sizeof "//:65535"] = "";
    if (spec->check_port != 0) {
        snprintf(port, sizeof port, "//:%u", spec->check_port);
    }
    if (spec->has_tcp_check) {
        snprintf(target, OWN_TARGET_SIZE, "tcp%s%s", spec->check_port != 0 ? ":" : "", port);
    } else {
        snprintf(target, OWN_TARGET_SIZE, "%s:%s%s", spec->uses_https ? "https" : "http",
                 spec->check_port != 0 ? port : "//", spec->check_path);
    }
    return spec->has_tcp_check || spec->check_path[0] != '\0';
}

/* The settings can name programs, which a registration must not be able to run. */
static const char *next_check_line(const struct own_instance *instance, const char *last) {
    return instance->origin == ORIGIN_SETTINGS
               ? check_list_next(&instance->agent->services.options->checks, &instance->spec->id, last)
               : NULL;
}

void own_instance_fill_checks(struct own_instance *instance, struct checks *checks, uint64_t delay_ms) {
    const struct instance_spec *spec = instance->spec;
    const struct check_options of_agent = {.every_ms = instance->agent->options.check_every_us / 1000};
    char own_target[OWN_TARGET_SIZE], ttl_target[OWN_TARGET_SIZE], id[INSTANCE_ID_SIZE];
    size_t count = 0;
    for (const char *line = NULL; (line = next_check_line(instance, line)) != NULL;) {
        count++;
    }
    const char **targets = memory_zeroed(count + 3, sizeof *targets), **end = targets;
    if (write_own_target(spec, own_target)) {
        *end++ = own_target;
    }
    if (spec->check_ttl_ms != 0) {
        snprintf(ttl_target, sizeof ttl_target, "ttl:%" PRIu64 "ms", spec->check_ttl_ms);
        *end++ = ttl_target;
    }
    for (const char *line = NULL; (line = next_check_line(instance, line)) != NULL;) {
        *end++ = check_target(line);
    }
    struct check_set set = {.targets = targets,
                            .named = json_object_get(spec->details, "checks"),
                            .defaults = spec->check_options,
                            .instance_id = instance_id_format(&spec->id, id),
                            .is_registered = instance->origin != ORIGIN_SETTINGS,
                            .is_of_client = instance->origin == ORIGIN_CLIENT};
    check_options_inherit(&set.defaults, &of_agent);
    checks_replace(checks, &set, delay_ms);
    if (instance->saved_checks != NULL) {
        checks_restore(checks, instance->saved_checks);
    }
    free((void *)targets);
}
