#include "agent/services.h"

#include "agent/agent_state.h"
#include "agent/events/notify.h"
#include "agent/settings/member.h"
#include "cli/memory.h"
#include "cli/suggestion.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- Failure reasons ---- */

struct service_reason {
    struct service_reason *next;
    char name[SERVICE_NAME_SIZE];
    char text[]; /* for people */
};

static struct service_reason **find_reason(struct service_reason **at, const char *name) {
    while (*at != NULL && strcasecmp((*at)->name, name) != 0) {
        at = &(*at)->next;
    }
    return at;
}

/* `text`: NULL if it passes. */
static void set_reason(struct agent *agent, const char *name, const char *text) {
    struct service_reason **at = find_reason(&agent->service_reasons, name), *old = *at;
    if (old != NULL) {
        *at = old->next;
        free(old);
    }
    if (text != NULL) {
        size_t size = strlen(text) + 1;
        struct service_reason *reason = memory_resize(NULL, 1, sizeof *reason + size);
        reason->next = agent->service_reasons;
        agent->service_reasons = reason;
        snprintf(reason->name, sizeof reason->name, "%s", name);
        memcpy(reason->text, text, size);
    }
}

const char *services_reason(const struct agent *agent, const char *name) {
    struct service_reason *first = agent->service_reasons;
    const struct service_reason *reason = *find_reason(&first, name);
    return reason != NULL ? reason->text : NULL;
}

/* ---- In the node ---- */

/* A port of 0 means the port in the tags. */
static bool set(struct agent *agent, const struct agent_options *options, const char *name, bool is_passing,
                struct error *error) {
    const struct service_setting *setting = service_settings_find(&options->services, name);
    int failed = selkie_node_set_service(agent->member.node, name, setting != NULL ? setting->port : 0, is_passing);
    if (failed == SELKIE_NODE_E_TOO_LARGE && !member_check_size(agent, NULL, strlen(name), error)) {
        return false;
    }
    return failed == 0 || error_set(error, "the service %s: %s", name, selkie_node_strerror(failed));
}

static bool remove_service(struct agent *agent, const char *name, struct error *error) {
    int failed = selkie_node_remove_service(agent->member.node, name);
    return failed == 0 || failed == SELKIE_NODE_E_UNKNOWN_SERVICE /* only the tags have it */ ||
           error_set(error, "the service %s: %s", name, selkie_node_strerror(failed));
}

/* Returns the name as the settings have it, or NULL. */
static const char *find_service(const struct agent_options *options, const char *name) {
    const char *other = NULL;
    while ((other = service_settings_next(options, other)) != NULL && strcasecmp(other, name) != 0) {
    }
    return other;
}

bool services_change(struct agent *agent, const struct agent_options *before, const struct agent_options *after,
                     struct error *error) {
    bool good = true;
    for (const char *name = NULL; good && (name = service_settings_next(before, name)) != NULL;) {
        good = find_service(after, name) != NULL || remove_service(agent, name, error);
    }
    for (const char *name = NULL; good && (name = service_settings_next(after, name)) != NULL;) {
        if (find_service(before, name) == NULL) {
            set_reason(agent, name, check_list_has(&after->checks, name) ? "not checked yet" : NULL);
        }
        good = set(agent, after, name, services_reason(agent, name) == NULL, error);
    }
    return good;
}

void services_report(struct agent *agent, const char *name, bool is_passing, const char *reason) {
    const char *service = find_service(&agent->options, name);
    struct error error;
    if (agent->is_leaving || service == NULL) {
        return;
    }
    bool was_passing = services_reason(agent, service) == NULL;
    set_reason(agent, service, is_passing ? NULL : reason != NULL ? reason : "");
    if (was_passing == is_passing) {
        return;
    }
    if (set(agent, &agent->options, service, is_passing, &error)) {
        notify_own_data(agent);
    } else {
        log_write(&agent->options.log, SELKIE_LOG_ERROR, "%s", error.text);
    }
}

/* ---- Draining ---- */

static bool refuse(const struct agent *agent, const char *name, struct error *error) {
    struct suggestion suggestion = suggestion_for(name);
    for (const char *known = NULL; (known = service_settings_next(&agent->options, known)) != NULL;) {
        suggestion_add(&suggestion, known);
    }
    error_set(error, "this member has no service \"%s\"", name);
    return suggestion_complete(&suggestion, "", "`selkie services` lists the services of all members", error);
}

bool services_drain(struct agent *agent, const char *name, bool is_draining, struct error *error) {
    int failed = selkie_node_drain_service(agent->member.node, name, is_draining);
    if (failed == SELKIE_NODE_E_UNKNOWN_SERVICE) {
        return refuse(agent, name, error);
    }
    if (failed == SELKIE_NODE_E_TOO_LARGE && !member_check_size(agent, NULL, strlen(name), error)) {
        return false;
    }
    notify_own_data(agent);
    return failed == 0 || error_set(error, "%s", selkie_node_strerror(failed));
}
