/* The services of this member, as --service gives them: `web:8080`. Names are case-insensitive. */
#ifndef SELKIE_AGENT_SETTINGS_SERVICES_H
#define SELKIE_AGENT_SETTINGS_SERVICES_H

#include "agent/services/instance.h"

#include <stddef.h>
#include <stdint.h>

enum { SERVICES_MAX = 100 /* the member data cannot hold more */ };

struct agent_options;

struct service_setting {
    char name[SERVICE_NAME_SIZE];
    uint16_t port;
    unsigned source; /* where it was set: flags, environment or file */
};

struct service_settings {
    struct service_setting items[SERVICES_MAX];
    size_t count;
};

/* Add `web:8080`, or change the port that another source gave to the service. */
bool service_settings_add(struct service_settings *settings, const char *text, unsigned source, struct error *error);

/* Returns NULL if there is none with this name. */
const struct service_setting *service_settings_find(const struct service_settings *settings, const char *name);

/* Iterates over the service names of this member: those of --service, and then the one that its tags describe. Pass
 * NULL as `last` to start. */
const char *service_settings_next(const struct agent_options *options, const char *last);

#endif
