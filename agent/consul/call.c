#include "agent/consul/call.h"

#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* ---- Parameters ---- */

void consul_call_init(struct consul_call *call, struct consul *consul, const char *route, const char *name,
                      const char *query) {
    const size_t length = strlen(route), name_size = strlen(name) + 1;
    char *path = memory_resize(NULL, length + name_size, 1);
    memcpy(path, route, length + 1);
    memcpy(path + length, name, name_size);
    *call = (struct consul_call){.consul = consul,
                                 .route = route,
                                 .path = path,
                                 .name = path + length,
                                 .parameters = consul_parameters_parse(query)};
}

void consul_call_free(struct consul_call *call) {
    consul_parameters_free(&call->parameters);
    free(call->path);
}

const char *consul_parameter(const struct consul_call *call, const char *name) {
    size_t position = 0;
    return consul_next_parameter(&call->parameters, name, &position);
}

bool consul_flag(const struct consul_call *call, const char *name) {
    return consul_parameters_have_flag(&call->parameters, name);
}

/* Takes a number and its unit from the text. Returns microseconds, or -1. */
static double take_duration_part(const char **text) {
    static const struct {
        const char *name;
        double us;
    } units[] = {{"ns", 1e-3}, {"us", 1}, {"\xc2\xb5s", 1}, {"ms", 1e3}, {"s", 1e6}, {"m", 60e6}, {"h", 3600e6}};
    char *end;
    const double number = strtod(*text, &end);
    if (end == *text || end != *text + strspn(*text, "0123456789.")) {
        return -1;
    }
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strncmp(end, units[i].name, strlen(units[i].name)) == 0) {
            *text = end + strlen(units[i].name);
            return number * units[i].us;
        }
    }
    return -1;
}

bool consul_parse_duration(const char *text, uint64_t *us) {
    const double max_us = (double)INT64_MAX / 1000;
    double sum = 0;
    if (strcmp(text, "0") != 0) {
        do {
            const double part = take_duration_part(&text);
            sum += part;
            if (part < 0 || sum > max_us) {
                return false;
            }
        } while (*text != '\0');
    }
    *us = (uint64_t)(sum + 0.5);
    return true;
}

/* ---- Responses ---- */

void consul_respond(struct http_request *request, const char *json) {
    http_respond(request, 200, "application/json", memory_copy(json), strlen(json));
}

void consul_fail(struct http_request *request, unsigned status, const char *message) {
    http_respond(request, status, HTTP_PLAIN_TEXT, memory_copy(message), strlen(message));
}

void consul_refuse(const struct consul_call *call, unsigned status, const char *kind, const char *message) {
    struct consul *consul = call->consul;
    consul->refused_requests++;
    if (json_object_get(consul->logged_refusals, kind) == NULL) {
        json_put(consul->logged_refusals, kind, json_true());
        log_write(call->consul->context->log, SELKIE_LOG_WARNING,
                  "the Consul-compatible API refused a request (%s, logged once): %s", kind, message);
    }
    consul_fail(call->request, status, message);
}
