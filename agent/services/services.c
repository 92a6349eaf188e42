#include "agent/services/services.h"

#include "agent/base/address_text.h"
#include "agent/base/own_member.h"
#include "agent/checks/curl.h"
#include "agent/services/conflict.h"
#include "agent/services/own_instance.h"
#include "base/minmax.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* New checks start one after another, so that many programs do not start at once. */
enum { FIRST_CHECKS_WITHIN_MS = 1000, FIRST_CHECKS_STEP_MAX_MS = 20 };

/* ---- The list ---- */

static void free_withdrawn(struct agent *agent) {
    LIST_EACH_SAFE (instance, &agent->services.instances, struct own_instance, link) {
        if (!instance->is_offered) {
            own_instance_free(instance);
        }
    }
    own_instances_fill_node(agent);
}

static void notify_if_running(struct agent *agent) {
    if (agent->services.is_running) {
        notify_own_data(agent);
    }
}

/* NAME:PORT and NAME:ADDRESS:PORT with the member's address are one server, and a drain must not miss half of it.
 * Instances with IDs may share a server. */
static bool check_no_alias(const struct agent *agent, const struct instance_id *id, struct error *error) {
    const struct selkie_node_member self = own_member(agent->member.node);
    struct selkie_inet address = selkie_inet_is_unspecified(&id->address) ? self.address : id->address;
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance other;
    char text[INSTANCE_ID_SIZE], other_text[INSTANCE_ID_SIZE];
    selkie_inet_set_port(&address, selkie_inet_port(&id->address));
    while (id->given[0] == '\0' && instance_id_suits_node(id) && selkie_node_next_instance(&self, &cursor, &other)) {
        const struct instance_id other_id = instance_id_of(&other);
        if (strcasecmp(other.service, id->service) == 0 && selkie_inet_same_address(&other.address, &address) &&
            !instance_id_equal(&other_id, id)) {
            return error_set(error, "the instance %s exists already as %s, at the address of this member",
                             instance_id_format(id, text), instance_id_format(&other_id, other_text));
        }
    }
    return true;
}

/* ---- The instances of client sockets, which yield to all others ---- */

/* Returns an instance that conflicts with a client's instance with this id, or NULL. `replaced` may be NULL. */
static const struct own_instance *find_conflict(const struct agent *agent, const struct agent_options *options,
                                                const struct instance_id *id, const struct own_instance *replaced) {
    OWN_INSTANCES_EACH (other, agent) {
        if (other != replaced && other->is_offered &&
            conflict_reason(&options->elections, id, &other->spec->id) != NULL) {
            return other;
        }
    }
    return NULL;
}

/* `kept` may be NULL. */
static bool evict_clients(struct agent *agent, const struct agent_options *options, const struct instance_id *id,
                          const struct own_instance *kept, struct error *error) {
    OWN_INSTANCES_EACH (each, agent) {
        if (each != kept && each->origin == ORIGIN_CLIENT && each->is_offered &&
            conflict_reason(&options->elections, &each->spec->id, id) != NULL && !own_instance_withdraw(each, error)) {
            return false;
        }
    }
    return true;
}

/* Undoes the evictions of a change that was rolled back. */
static void restore_clients(struct agent *agent, const struct agent_options *options) {
    struct error ignored;
    OWN_INSTANCES_EACH (each, agent) {
        if (each->origin == ORIGIN_CLIENT && !each->is_offered &&
            find_conflict(agent, options, &each->spec->id, NULL) == NULL) {
            (void)own_instance_offer(each, each->spec, &ignored);
        }
    }
}

bool services_has_client(const struct agent *agent, const struct instance_id *id) {
    OWN_INSTANCES_EACH (each, agent) {
        if (each->origin == ORIGIN_CLIENT && each->is_offered &&
            (id->given[0] != '\0' ? instance_id_equal : instance_id_same_endpoint)(&each->spec->id, id)) {
            return true;
        }
    }
    return false;
}

/* ---- The service in the tags, which any instance of that name at the member's address hides ---- */

static bool hides_tags(const struct instance_id *id, const char *service_tag) {
    return service_tag != NULL && strcasecmp(id->service, service_tag) == 0 &&
           selkie_inet_is_unspecified(&id->address) && selkie_inet_port(&id->address) != 0 &&
           instance_id_suits_node(id);
}

/* Returns an instance of the operator that hides the service of this name in the tags, or NULL. */
static const struct own_instance *find_hiding(const struct agent *agent, const char *service_tag) {
    OWN_INSTANCES_EACH (instance, agent) {
        if (instance->is_offered && instance->origin != ORIGIN_CLIENT && hides_tags(&instance->spec->id, service_tag)) {
            return instance;
        }
    }
    return NULL;
}

static const char *tag_value(const struct tag_list *tags, const char *key) {
    const char *value = tag_list_find(tags, key, strlen(key));
    return value != NULL ? value : "";
}

bool services_check_tags(const struct agent *agent, const struct tag_list *before, const struct tag_list *after,
                         struct error *error) {
    const char *service = tag_value(after, "service"), *port = tag_value(after, "port");
    const struct own_instance *hiding = NULL;
    char id[INSTANCE_ID_SIZE];
    struct error ignored;
    uint16_t number;
    if (!address_text_read_port(port, &number, &ignored) ||
        (strcmp(service, tag_value(before, "service")) == 0 && strcmp(port, tag_value(before, "port")) == 0)) {
        return true;
    }
    OWN_INSTANCES_EACH (instance, agent) {
        if (instance->origin != ORIGIN_CLIENT && hides_tags(&instance->spec->id, service)) {
            if (selkie_inet_port(&instance->spec->id.address) == number) {
                return true;
            }
            hiding = instance;
        }
    }
    return hiding == NULL ||
           error_set(error,
                     "the tags service and port would have no effect, because this member has the instance %s: add "
                     "another instance with `selkie register %s:%s`",
                     instance_id_format(&hiding->spec->id, id), service, port);
}

void services_use_tags(struct agent *agent) {
    struct instance_id id = {.service = ""};
    struct error ignored;
    snprintf(id.service, sizeof id.service, "%s", tag_value(&agent->tags, "service"));
    if (find_hiding(agent, id.service) == NULL) {
        (void)evict_clients(agent, &agent->options, &id, NULL, &ignored);
        free_withdrawn(agent);
        notify_if_running(agent);
    }
}

/* ---- The settings ---- */

bool services_withdraw_removed(struct agent *agent, const struct agent_options *options, struct error *error) {
    OWN_INSTANCES_EACH (instance, agent) {
        if (instance->origin == ORIGIN_SETTINGS && instance->is_offered &&
            !service_settings_have(options, &instance->spec->id) && !own_instance_withdraw(instance, error)) {
            return false;
        }
    }
    return true;
}

/* A new port must not put a drained service back into rotation. Returns true if this change has removed instances of
 * the service, and all of them were drained. */
static bool replaces_drained(const struct agent *agent, const char *service) {
    unsigned removed = 0, drained = 0;
    OWN_INSTANCES_EACH (instance, agent) {
        if (!instance->is_offered && instance->origin == ORIGIN_SETTINGS &&
            strcasecmp(instance->spec->id.service, service) == 0) {
            removed++;
            drained += instance->drain != NULL;
        }
    }
    return removed > 0 && drained == removed;
}

static bool offer_setting(struct agent *agent, const struct agent_options *options, const struct instance_spec *spec,
                          struct error *error) {
    struct own_instance *instance = own_instance_find(agent, &spec->id);
    char id[INSTANCE_ID_SIZE], endpoint[INSTANCE_ID_SIZE];
    if (instance != NULL && instance->origin != ORIGIN_SETTINGS) {
        return error_set(error, "--service %s: this instance is registered: run `selkie deregister %s%s` first",
                         instance_id_format_endpoint(&spec->id, endpoint), spec->id.given[0] != '\0' ? "id=" : "",
                         instance_id_format(&spec->id, id));
    }
    bool is_new_in_tags = instance == NULL && instance_id_is_name(&spec->id);
    const struct own_instance *hiding = is_new_in_tags ? find_hiding(agent, spec->id.service) : NULL;
    if (hiding != NULL) {
        return error_set(error,
                         "--tag service=%s would have no effect, because %s is registered: use --service instead",
                         spec->id.service, instance_id_format(&hiding->spec->id, id));
    }
    bool good = instance != NULL || is_new_in_tags || check_no_alias(agent, &spec->id, error);
    if (good && instance == NULL) {
        bool has_checks = instance_spec_has_check(spec) || check_list_next(&options->checks, &spec->id, NULL) != NULL;
        bool is_drained = replaces_drained(agent, spec->id.service);
        instance = own_instance_new(agent, ORIGIN_SETTINGS, has_checks);
        own_instance_set_drain(instance, is_drained ? "" : NULL);
        own_instance_take_state(instance, &spec->id, !agent->services.is_running);
    }
    good = good && own_instance_offer(instance, spec, error) == SERVICE_OK;
    if (!good && !instance_id_is_name(&spec->id)) { /* lets origins_locate find the file and the line */
        error_prefix(error, "--service %s: ", instance_id_format_endpoint(&spec->id, id));
    }
    return good;
}

bool services_change(struct agent *agent, const struct agent_options *options, struct error *error) {
    struct instance_spec spec;
    if (agent->services.options == NULL) {
        own_checks_init_host(agent);
    }
    agent->services.options = options;
    bool good = services_withdraw_removed(agent, options, error);
    for (size_t cursor = 0; good && service_settings_next_whole(options, &cursor, &spec);) {
        good = evict_clients(agent, options, &spec.id, NULL, error) && offer_setting(agent, options, &spec, error);
        instance_spec_free(&spec);
    }
    OWN_INSTANCES_EACH (each, agent) { /* an election may be new */
        good = good && (!each->is_offered || evict_clients(agent, options, &each->spec->id, each, error));
    }
    restore_clients(agent, options);
    return good;
}

void services_use_settings(struct agent *agent) {
    struct services *services = &agent->services;
    uint64_t delay_ms = 0;
    services->options = &agent->options;
    services->is_running = true;
    free_withdrawn(agent);
    uint64_t step_ms =
        min_u64(FIRST_CHECKS_WITHIN_MS / (list_length(&services->instances) + 1), FIRST_CHECKS_STEP_MAX_MS);
    OWN_INSTANCES_EACH (instance, agent) {
        own_instance_use_checks(instance, delay_ms);
        delay_ms += step_ms;
    }
    notify_own_data(agent);
    services->state_changed(agent);
}

void services_stop(struct agent *agent) {
    LIST_EACH_SAFE (instance, &agent->services.instances, struct own_instance, link) {
        own_instance_free(instance);
    }
    own_instances_cancel_deferred(agent);
    json_decref(agent->services.held_states);
    agent->services.held_states = NULL;
}

/* ---- Registrations ---- */

static bool would_hide_tags(const struct agent *agent, const struct instance_id *id) {
    const struct selkie_node_member self = own_member(agent->member.node);
    const char *service_tag = selkie_node_tag(&self, "service");
    return hides_tags(id, service_tag) && find_hiding(agent, service_tag) == NULL;
}

bool services_has_conflict(const struct agent *agent, const struct instance_id *id) {
    return find_conflict(agent, &agent->options, id, NULL) != NULL || would_hide_tags(agent, id);
}

/* `instance` is the one that the registration replaces, or NULL. */
static bool admit_registration(struct agent *agent, const struct own_instance *instance,
                               const struct instance_spec *spec, bool is_client, struct error *error) {
    char id[INSTANCE_ID_SIZE];
    if (instance != NULL && instance->origin == ORIGIN_SETTINGS) {
        return error_set(error, "the instance %s is in the settings of the agent: %s",
                         instance_id_format(&spec->id, id), is_client ? "it is the operator's" : "change it there");
    }
    if (would_hide_tags(agent, &spec->id)) {
        return error_set(error, "the instance %s would replace the service in this member's tags%s",
                         instance_id_format(&spec->id, id),
                         is_client ? "" : ": give that service a `service` line in the settings");
    }
    if (instance == NULL || !instance_id_same_endpoint(&instance->spec->id, &spec->id)) {
        if (!check_no_alias(agent, &spec->id, error)) {
            return false;
        }
        const struct own_instance *other =
            is_client ? find_conflict(agent, &agent->options, &spec->id, instance) : NULL;
        if (other != NULL) {
            return conflict_refuse(&agent->options.elections, &spec->id, &other->spec->id, error);
        }
    }
    const char *problem = spec->uses_https ? curl_check() : NULL;
    if (problem != NULL) {
        return error_set(error, "%s", problem);
    }
    return checks_admit(&agent->services.check_host, instance != NULL ? &instance->checks : NULL,
                        json_object_get(spec->details, "checks"), is_client, error);
}

static enum service_result offer_registration(struct agent *agent, const struct instance_spec *spec,
                                              struct registration_origin origin, struct error *error) {
    struct own_instance *instance = own_instance_find(agent, &spec->id);
    if (!admit_registration(agent, instance, spec, origin.is_client, error)) {
        return SERVICE_INVALID;
    }
    if (instance == NULL) {
        instance = own_instance_new(agent, origin.is_client ? ORIGIN_CLIENT : ORIGIN_REGISTRATION,
                                    instance_spec_has_check(spec));
        own_instance_set_drain(instance, origin.is_drained ? "" : NULL);
        own_instance_take_state(instance, &spec->id, origin.is_resumed);
    }
    const enum service_result result = own_instance_offer(instance, spec, error);
    if (result == SERVICE_OK && agent->services.is_running) {
        own_instance_use_checks(instance, 0);
    }
    return result;
}

enum service_result services_register(struct agent *agent, const struct instance_spec *spec,
                                      struct registration_origin origin, struct error *error) {
    const enum instance_origin kind = origin.is_client ? ORIGIN_CLIENT : ORIGIN_REGISTRATION;
    json_t *state = own_instances_copy_state(agent, kind, &spec->id);
    const bool has_room = origin.is_client || evict_clients(agent, &agent->options, &spec->id, NULL, error);
    const enum service_result result = has_room ? offer_registration(agent, spec, origin, error) : SERVICE_INVALID;
    if (result != SERVICE_OK && !origin.is_client) {
        restore_clients(agent, &agent->options);
    }
    free_withdrawn(agent);
    if (result != SERVICE_OK && state != NULL && own_instance_find(agent, &spec->id) == NULL) {
        own_instances_hold_state(agent, kind, &spec->id, state);
    }
    json_decref(state);
    notify_if_running(agent);
    return result;
}

const struct instance_spec *services_spec(const struct agent *agent, const struct instance_id *id) {
    const struct own_instance *instance = own_instance_find(agent, id);
    return instance != NULL ? instance->spec : NULL;
}

bool services_is_alone_in_node(const struct agent *agent, const struct instance_id *id) {
    const struct own_instance *instance = own_instance_find(agent, id);
    return instance != NULL && instance->is_in_node && !own_instance_shares_entry(instance);
}

bool services_deregister(struct agent *agent, const struct instance_id *id, struct error *error) {
    struct own_instance *instance = own_instance_find(agent, id);
    char text[INSTANCE_ID_SIZE];
    if (instance == NULL || instance->origin == ORIGIN_SETTINGS) {
        return error_set(error, "the instance %s %s", instance_id_format(id, text),
                         instance == NULL ? "is not registered" : "is in the settings of the agent: remove it there");
    }
    if (!own_instance_withdraw(instance, error)) {
        return false;
    }
    free_withdrawn(agent);
    notify_if_running(agent);
    return true;
}
