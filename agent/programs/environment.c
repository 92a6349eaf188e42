#include "agent/programs/environment.h"

#include "agent/base/address_text.h"
#include "agent/instances/instance.h"
#include "cli/memory.h"
#include "cli/plain_text.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

extern char **environ;

static void add(struct environment *environment, char *variable) {
    size_t with_end = environment->count + 1;
    environment->variables =
        memory_for_one_more(environment->variables, with_end, &environment->capacity, sizeof(char *));
    environment->variables[environment->count++] = variable;
    environment->variables[environment->count] = NULL;
}

/* The agent's settings are not for its children, and only the agent reports to systemd. */
static bool is_inherited(const char *variable) {
    static const char *const prefixes[] = {"SELKIE_",     "NOTIFY_SOCKET=", "WATCHDOG_USEC=", "WATCHDOG_PID=",
                                           "LISTEN_PID=", "LISTEN_FDS=",    "LISTEN_FDNAMES="};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        if (strncmp(variable, prefixes[i], strlen(prefixes[i])) == 0) {
            return false;
        }
    }
    return true;
}

struct environment environment_make(const char *socket) {
    struct environment environment = {.variables = NULL};
    for (char **variable = environ; *variable != NULL; variable++) {
        if (is_inherited(*variable)) {
            add(&environment, memory_copy(*variable));
        }
    }
    environment_put(&environment, "SELKIE_SOCKET", socket);
    return environment;
}

void environment_put(struct environment *environment, const char *name, const char *value) {
    add(environment, plain_join_pair(name, value));
}

void environment_put_instance_as(struct environment *environment, const struct selkie_node_instance *instance,
                                 const struct instance_id *identity) {
    const struct instance_id id = identity != NULL ? *identity : instance_id_of(instance);
    const bool has_name = id.host[0] != '\0';
    unsigned port = selkie_inet_port(&instance->address);
    char text[INSTANCE_ID_SIZE];
    environment_put(environment, "SELKIE_SERVICE_NAME", instance->service);
    environment_put(environment, "SELKIE_SERVICE_ID", instance_id_format(&id, text));
    if (has_name) {
        snprintf(text, sizeof text, "%s:%u", id.host, port);
    } else {
        (void)selkie_inet_format(&instance->address, text);
    }
    environment_put(environment, "SELKIE_SERVICE_ADDRESS", port != 0 ? text : "");
    environment_put(environment, "SELKIE_SERVICE_IP", has_name ? "" : address_text_format_ip(&instance->address, text));
    snprintf(text, sizeof text, "%u", port);
    environment_put(environment, "SELKIE_SERVICE_PORT", port != 0 ? text : "");
    environment_put(environment, "SELKIE_SERVICE_TAGS", instance->tags);
    snprintf(text, sizeof text, "%u", instance->weight);
    environment_put(environment, "SELKIE_SERVICE_WEIGHT", text);
}

void environment_free(struct environment *environment) {
    for (size_t i = 0; i < environment->count; i++) {
        free(environment->variables[i]);
    }
    free(environment->variables);
}
