/* The instances of this member, as --service gives them: `web:8080 tag=canary`. */
#ifndef SELKIE_AGENT_SETTINGS_SERVICES_H
#define SELKIE_AGENT_SETTINGS_SERVICES_H

#include "agent/instances/instance.h"
#include "base/hash_table.h"

#include <stddef.h>

struct agent_options;

/* All zeros is an empty list. */
struct service_settings {
    struct service_setting **items; /* in their order; NULL: overridden */
    size_t count, capacity;
    struct hash_table by_id, by_service;
    char repeated[INSTANCE_ID_SIZE]; /* the instance that was refused because it is given twice, or "" */
};

/* Adds instances, which are separated by commas. They replace the instances of the same services from other sources. */
bool service_settings_add(struct service_settings *settings, const char *line, unsigned source, struct error *error);

/* Leaves an empty list. */
void service_settings_free(struct service_settings *settings);

/* Iterates over the instances of --service, and then the service that the tags describe, whose port is 0. The cursor
 * starts as 0. The descriptions lack their details. */
bool service_settings_next(const struct agent_options *options, size_t *cursor, struct instance_spec *spec);

/* The same with the details. The caller frees each description. */
bool service_settings_next_whole(const struct agent_options *options, size_t *cursor, struct instance_spec *spec);

/* Like instance_spec_needs_record, but also considers the `check` lines. */
bool service_settings_need_record(const struct agent_options *options, const struct instance_spec *spec);

/* Returns true if service_settings_next yields this instance. */
bool service_settings_have(const struct agent_options *options, const struct instance_id *id);

/* Validates --service and --check against each other. */
bool service_settings_check(const struct agent_options *options, struct error *error);

#endif
