#include "agent/settings/services.h"

#include "agent/settings/address_text.h"
#include "agent/settings/options.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

const struct service_setting *service_settings_find(const struct service_settings *settings, const char *name) {
    for (size_t i = 0; i < settings->count; i++) {
        if (strcasecmp(settings->items[i].name, name) == 0) {
            return &settings->items[i];
        }
    }
    return NULL;
}

static bool read_service(const char *text, struct service_setting *service, struct error *error) {
    const char *colon = strrchr(text, ':');
    if (colon == NULL) {
        return error_set(error, "\"%s\" has no port: NAME:PORT is expected, as in web:8080", text);
    }
    int length = colon - text < SERVICE_NAME_SIZE ? (int)(colon - text) : SERVICE_NAME_SIZE;
    char name[SERVICE_NAME_SIZE + 1];
    snprintf(name, sizeof name, "%.*s", length, text);
    if (!service_name_is_valid(name)) {
        return error_set(
            error, "\"%.*s\" is not a service name: a DNS label of up to 63 letters, digits and hyphens is expected",
            (int)(colon - text), text);
    }
    memcpy(service->name, name, sizeof service->name);
    return address_text_read_port(colon + 1, &service->port, error);
}

bool service_settings_add(struct service_settings *settings, const char *text, unsigned source, struct error *error) {
    struct service_setting service = {.source = source};
    if (!read_service(text, &service, error)) {
        return false;
    }
    const struct service_setting *known = service_settings_find(settings, service.name);
    if (known != NULL && known->source == source && known->port != service.port) {
        return error_set(error, "the service %s already has port %u, and a service has one port per member",
                         known->name, known->port);
    }
    if (known == NULL && settings->count == SERVICES_MAX) {
        return error_set(error, "at most %d services are expected", SERVICES_MAX);
    }
    settings->items[known != NULL ? (size_t)(known - settings->items) : settings->count++] = service;
    return true;
}

/* A --service with the same name takes precedence. */
static const char *name_in_tags(const struct agent_options *options) {
    const char *name = tag_list_find(&options->tags, "service", strlen("service"));
    bool is_new = name != NULL && service_settings_find(&options->services, name) == NULL;
    return is_new && service_name_is_valid(name) ? name : NULL;
}

const char *service_settings_next(const struct agent_options *options, const char *last) {
    const struct service_settings *services = &options->services;
    size_t i = 0;
    while (i < services->count && last != NULL && services->items[i].name != last) {
        i++;
    }
    i += last != NULL;
    if (i < services->count) {
        return services->items[i].name;
    }
    return i == services->count ? name_in_tags(options) : NULL;
}
