#include "agent/services/services.h"

#include "agent/agent_state.h"
#include "agent/checks/checks.h"
#include "agent/checks/target.h"
#include "agent/dns/local_address.h"
#include "agent/events/describe.h"
#include "agent/events/notify.h"
#include "agent/own_member.h"
#include "agent/rights.h"
#include "agent/services/conflict.h"
#include "agent/services/filter.h"
#include "agent/settings/address_text.h"
#include "base/minmax.h"
#include "base/panic.h"
#include "cli/memory.h"
#include "selkie/node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* New checks start one after another, so that many programs do not start at once. */
enum { FIRST_CHECKS_WITHIN_MS = 1000, FIRST_CHECKS_STEP_MAX_MS = 20 };

/* ---- One instance ----
 *
 * One instance that this agent offers. It connects the instance's health checks to the node, which keeps and gossips
 * the state. */

enum instance_origin { ORIGIN_SETTINGS, ORIGIN_REGISTRATION, ORIGIN_CLIENT /* registered on a client socket */ };

struct own_instance {
    struct list_link link;
    struct agent *agent;
    struct instance_spec spec; /* port 0: the service in the tags */
    enum instance_origin origin;
    enum selkie_health health; /* as the node has it */
    bool is_offered;           /* the node has the instance. False only during a change, which may be rolled back */
    bool is_drained;           /* while it is not offered: it must be draining from the moment that it is */
    struct checks checks;
};

/* Adds an instance that is not offered yet, and runs no checks. With `has_checks`, it will be offered as starting. */
static struct own_instance *own_instance_new(struct agent *agent, enum instance_origin origin, bool has_checks) {
    struct own_instance *instance = memory_zeroed(1, sizeof *instance);
    instance->agent = agent;
    instance->origin = origin;
    instance->health = has_checks ? SELKIE_HEALTH_UNCHECKED : SELKIE_HEALTH_PASSING;
    instance->checks = (struct checks){.host = &agent->services.check_host, .context = instance};
    list_append(&agent->services.instances, &instance->link);
    return instance;
}

static void own_instance_free(struct own_instance *instance) {
    list_remove(&instance->agent->services.instances, &instance->link);
    checks_stop(&instance->checks);
    free(instance);
}

/* ---- One instance: in the node ---- */

static bool is_view_of(const struct own_instance *instance, const struct selkie_node_instance *in_node) {
    struct instance_id id = instance_id_of(in_node);
    if (selkie_inet_port(&instance->spec.id.address) == 0) {
        selkie_inet_set_port(&id.address, 0);
    }
    return instance_id_equal(&instance->spec.id, &id);
}

/* Returns false if the tags no longer describe the instance. */
static bool find_view(const struct own_instance *instance, struct selkie_node_instance *found) {
    const struct selkie_node_member self = own_member(instance->agent->member.node);
    struct selkie_cursor cursor = {0};
    while (selkie_node_next_instance(&self, &cursor, found)) {
        if (is_view_of(instance, found)) {
            return true;
        }
    }
    return false;
}

/* `service`: NULL counts the instances of all services. */
static unsigned count_instances(const struct agent *agent, const char *service) {
    const struct selkie_node_member self = own_member(agent->member.node);
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    unsigned count = 0;
    while (selkie_node_next_instance(&self, &cursor, &instance)) {
        count += service == NULL || strcasecmp(instance.service, service) == 0;
    }
    return count;
}

static bool check_result(const struct agent *agent, const struct instance_id *id, int failed, struct error *error) {
    char text[INSTANCE_ID_SIZE];
    if (failed == SELKIE_NODE_E_TOO_LARGE) {
        return error_set(
            error,
            "the instance %s does not fit beside the %u instances of this member: the limit is 1,000 bytes for its "
            "name, tags and instances",
            instance_id_format(id, text), count_instances(agent, NULL));
    }
    return failed == 0 ||
           error_set(error, "the service %s: %s", instance_id_format(id, text), agent_strerror(agent, failed));
}

static int set_in_node(const struct agent *agent, const struct instance_spec *spec, enum selkie_health health) {
    const struct selkie_node_instance instance = {.struct_size = sizeof instance,
                                                  .service = spec->id.service,
                                                  .address = spec->id.address,
                                                  .tags = spec->tags,
                                                  .weight = spec->weight,
                                                  .is_strict = spec->is_strict,
                                                  .health = health};
    return selkie_node_set_instance(agent->member.node, &instance);
}

/* Makes the node offer the instance with this description. On error, the instance keeps its description. */
static bool own_instance_offer(struct own_instance *instance, const struct instance_spec *spec, struct error *error) {
    const struct agent *agent = instance->agent;
    /* The node gossips each step, so an instance that is going to be drained must not pass in between. */
    bool needs_drain = !instance->is_offered && instance->is_drained;
    int failed = set_in_node(agent, spec, needs_drain ? SELKIE_HEALTH_UNCHECKED : instance->health);
    if (failed != 0) {
        return check_result(agent, &spec->id, failed, error);
    }
    instance->spec = *spec;
    instance->is_offered = true;
    if (needs_drain) {
        failed = selkie_node_drain_instance(agent->member.node, spec->id.service, &spec->id.address, true);
        failed = failed != 0 ? failed : set_in_node(agent, spec, instance->health);
    }
    return check_result(agent, &spec->id, failed, error);
}

/* Removes the instance from the node. It keeps its health and whether it is drained for another own_instance_offer. */
static bool own_instance_withdraw(struct own_instance *instance, struct error *error) {
    const struct instance_id *id = &instance->spec.id;
    struct selkie_node_instance in_node;
    SELKIE_ASSERT(instance->is_offered);
    bool is_drained = find_view(instance, &in_node) && in_node.is_draining;
    int failed = selkie_node_remove_instance(instance->agent->member.node, id->service, &id->address);
    if (failed != 0 && failed != SELKIE_NODE_E_UNKNOWN_SERVICE /* only the tags have it */) {
        return check_result(instance->agent, id, failed, error);
    }
    instance->is_offered = false;
    instance->is_drained = is_drained;
    return true;
}

static bool publish_health(struct own_instance *instance, enum selkie_health health, struct error *error) {
    int failed = set_in_node(instance->agent, &instance->spec, health);
    if (failed == 0) {
        instance->health = health;
    }
    return check_result(instance->agent, &instance->spec.id, failed, error);
}

/* ---- One instance: callbacks of the checks ---- */

/* An instance keeps its health while a check that was added later has no verdict yet. */
static void on_checked(void *context) {
    struct own_instance *instance = context;
    struct agent *agent = instance->agent;
    enum health_state state = checks_state(&instance->checks);
    enum selkie_health health = state == HEALTH_PASSING ? SELKIE_HEALTH_PASSING : SELKIE_HEALTH_FAILING;
    struct error error;
    if (agent->is_leaving || state == HEALTH_UNKNOWN || health == instance->health) {
        return;
    }
    if (publish_health(instance, health, &error)) {
        notify_own_data(agent);
    } else { /* the next result tries again */
        log_write(&agent->options.log, SELKIE_LOG_ERROR, "%s", error.text);
    }
}

/* If the tags no longer describe the instance, it has no port. */
static struct selkie_node_instance current_view(const struct own_instance *instance) {
    struct selkie_node_instance found;
    return find_view(instance, &found)
               ? found
               : (struct selkie_node_instance){.service = instance->spec.id.service, .tags = ""};
}

/* Only --advertise can name an address that this machine does not have. */
static bool is_behind_nat(const struct agent *agent, const struct selkie_inet *address) {
    if (agent->options.advertise[0] == '\0') {
        return selkie_inet_is_placeholder(address);
    }
    const struct selkie_inet local = local_address_find(address);
    return memcmp(local.ip, address->ip, sizeof local.ip) != 0;
}

static struct target_instance locate(void *context) {
    const struct own_instance *instance = context;
    const struct selkie_node_instance view = current_view(instance);
    return (struct target_instance){.address = view.address,
                                    .has_own_address = view.has_own_address,
                                    .is_behind_nat =
                                        !view.has_own_address && is_behind_nat(instance->agent, &view.address)};
}

static struct environment make_environment(void *context) {
    const struct own_instance *instance = context;
    const struct selkie_node_instance view = current_view(instance);
    struct environment environment = environment_make(instance->agent->options.socket);
    environment_put_instance(&environment, &view);
    return environment;
}

static void write_label(void *context, char label[INSTANCE_ID_SIZE]) {
    const struct own_instance *instance = context;
    const struct instance_id *id = &instance->spec.id;
    if (count_instances(instance->agent, id->service) > 1) {
        (void)instance_id_format(id, label);
    } else {
        snprintf(label, INSTANCE_ID_SIZE, "%s", id->service);
    }
}

/* Fills in the callbacks for the checks of instances. */
static void own_instance_init_host(struct check_host *host, struct agent *agent) {
    *host = (struct check_host){.loop = &agent->loop,
                                .log = &agent->options.log,
                                .checked = on_checked,
                                .locate = locate,
                                .environment = make_environment,
                                .label = write_label};
}

/* ---- One instance: checks ---- */

enum { OWN_TARGET_SIZE = sizeof "http://:65535" + CHECK_PATH_SIZE };

/* Writes the instance's own check as a target (checks/target.h). Returns false if it has none. */
static bool write_own_target(const struct instance_spec *spec, char target[OWN_TARGET_SIZE]) {
    char port[sizeof "//:65535"] = "";
    if (spec->check_port != 0) {
        snprintf(port, sizeof port, "//:%u", spec->check_port);
    }
    if (spec->has_tcp_check) {
        snprintf(target, OWN_TARGET_SIZE, "tcp%s%s", spec->check_port != 0 ? ":" : "", port);
    } else {
        snprintf(target, OWN_TARGET_SIZE, "http:%s%s", spec->check_port != 0 ? port : "//", spec->check_path);
    }
    return instance_spec_has_check(spec);
}

/* The settings can name programs, which a registration must not be able to run. */
static const char *next_check_line(const struct own_instance *instance, const char *last) {
    return instance->origin == ORIGIN_SETTINGS
               ? check_list_next(&instance->agent->options.checks, &instance->spec.id, last)
               : NULL;
}

/* Runs the instance's own check, and the checks that the settings have for an instance of the settings. New checks
 * first run after `delay_ms`. */
static void own_instance_use_checks(struct own_instance *instance, uint64_t delay_ms) {
    const struct check_options of_agent = {.every_ms = instance->agent->options.check_every_us / 1000};
    struct check_options defaults = instance->spec.check_options;
    char own_target[OWN_TARGET_SIZE];
    size_t count = 0;
    for (const char *line = NULL; (line = next_check_line(instance, line)) != NULL;) {
        count++;
    }
    const char **targets = memory_zeroed(count + 2, sizeof *targets), **end = targets;
    if (write_own_target(&instance->spec, own_target)) {
        *end++ = own_target;
    }
    for (const char *line = NULL; (line = next_check_line(instance, line)) != NULL;) {
        *end++ = check_target(line);
    }
    check_options_inherit(&defaults, &of_agent);
    checks_use(&instance->checks, targets, &defaults, delay_ms);
    free((void *)targets);
    on_checked(instance); /* a failing check may be gone */
}

/* Makes an instance with checks start again: it passes only after checks that begin from now on. */
static bool own_instance_recheck(struct own_instance *instance, struct error *error) {
    if (list_is_empty(&instance->checks.list)) {
        return true;
    }
    if (!publish_health(instance, SELKIE_HEALTH_UNCHECKED, error)) {
        return false;
    }
    checks_restart(&instance->checks);
    return true;
}

/* ---- The list ---- */

static struct own_instance *find_by_id(const struct agent *agent, const struct instance_id *id) {
    LIST_EACH (instance, &agent->services.instances, struct own_instance, link) {
        const bool is_evicted = instance->origin == ORIGIN_CLIENT && !instance->is_offered;
        if (!is_evicted && instance_id_equal(&instance->spec.id, id)) {
            return instance;
        }
    }
    return NULL;
}

/* Returns NULL for a service that `selkie tags` has added. */
static struct own_instance *find_by_view(const struct agent *agent, const struct selkie_node_instance *in_node) {
    struct instance_id id = instance_id_of(in_node);
    struct own_instance *instance = find_by_id(agent, &id);
    selkie_inet_set_port(&id.address, 0); /* the service in the tags */
    return instance != NULL ? instance : find_by_id(agent, &id);
}

static void free_withdrawn(struct agent *agent) {
    LIST_EACH_SAFE (instance, &agent->services.instances, struct own_instance, link) {
        if (!instance->is_offered) {
            own_instance_free(instance);
        }
    }
}

static void notify_if_running(struct agent *agent) {
    if (agent->services.is_running) {
        notify_own_data(agent);
    }
}

/* NAME:PORT and NAME:ADDRESS:PORT with the member's address are one server, and a drain must not miss half of it. */
static bool check_no_alias(const struct agent *agent, const struct instance_id *id, struct error *error) {
    const struct selkie_node_member self = own_member(agent->member.node);
    struct selkie_inet address = selkie_inet_is_unspecified(&id->address) ? self.address : id->address;
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance other;
    char text[INSTANCE_ID_SIZE], other_text[INSTANCE_ID_SIZE];
    selkie_inet_set_port(&address, selkie_inet_port(&id->address));
    while (selkie_node_next_instance(&self, &cursor, &other)) {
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

/* Returns an instance that conflicts with a client's instance with this id, or NULL. */
static const struct own_instance *find_conflict(const struct agent *agent, const struct agent_options *options,
                                                const struct instance_id *id) {
    LIST_EACH (other, &agent->services.instances, const struct own_instance, link) {
        if (other->is_offered && conflict_reason(&options->elections, id, &other->spec.id) != NULL) {
            return other;
        }
    }
    return NULL;
}

/* `kept` may be NULL. */
static bool evict_clients(struct agent *agent, const struct agent_options *options, const struct instance_id *id,
                          const struct own_instance *kept, struct error *error) {
    LIST_EACH (each, &agent->services.instances, struct own_instance, link) {
        if (each != kept && each->origin == ORIGIN_CLIENT && each->is_offered &&
            conflict_reason(&options->elections, &each->spec.id, id) != NULL && !own_instance_withdraw(each, error)) {
            return false;
        }
    }
    return true;
}

/* Undoes the evictions of a change that was rolled back. */
static void restore_clients(struct agent *agent, const struct agent_options *options) {
    struct error ignored;
    LIST_EACH (each, &agent->services.instances, struct own_instance, link) {
        if (each->origin == ORIGIN_CLIENT && !each->is_offered &&
            find_conflict(agent, options, &each->spec.id) == NULL) {
            (void)own_instance_offer(each, &each->spec, &ignored);
        }
    }
}

bool services_has_client(const struct agent *agent, const struct instance_id *id) {
    const struct own_instance *instance = find_by_id(agent, id);
    return instance != NULL && instance->origin == ORIGIN_CLIENT;
}

/* ---- The service in the tags, which any instance of that name at the member's address hides ---- */

static bool hides_tags(const struct instance_id *id, const char *service_tag) {
    return service_tag != NULL && strcasecmp(id->service, service_tag) == 0 &&
           selkie_inet_is_unspecified(&id->address) && selkie_inet_port(&id->address) != 0;
}

/* Returns an instance of the operator that hides the service of this name in the tags, or NULL. */
static const struct own_instance *find_hiding(const struct agent *agent, const char *service_tag) {
    LIST_EACH (instance, &agent->services.instances, const struct own_instance, link) {
        if (instance->is_offered && instance->origin != ORIGIN_CLIENT && hides_tags(&instance->spec.id, service_tag)) {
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
    LIST_EACH (instance, &agent->services.instances, const struct own_instance, link) {
        if (instance->origin != ORIGIN_CLIENT && hides_tags(&instance->spec.id, service)) {
            if (selkie_inet_port(&instance->spec.id.address) == number) {
                return true;
            }
            hiding = instance;
        }
    }
    return hiding == NULL ||
           error_set(error,
                     "the tags service and port would have no effect, because this member has the instance %s: add "
                     "another instance with `selkie register %s:%s`",
                     instance_id_format(&hiding->spec.id, id), service, port);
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
    LIST_EACH (instance, &agent->services.instances, struct own_instance, link) {
        if (instance->origin == ORIGIN_SETTINGS && instance->is_offered &&
            !service_settings_have(options, &instance->spec.id) && !own_instance_withdraw(instance, error)) {
            return false;
        }
    }
    return true;
}

/* A new port must not put a drained service back into rotation. Returns true if this change has removed instances of
 * the service, and all of them were drained. */
static bool replaces_drained(const struct agent *agent, const char *service) {
    unsigned removed = 0, drained = 0;
    LIST_EACH (instance, &agent->services.instances, const struct own_instance, link) {
        if (!instance->is_offered && instance->origin == ORIGIN_SETTINGS &&
            strcasecmp(instance->spec.id.service, service) == 0) {
            removed++;
            drained += instance->is_drained;
        }
    }
    return removed > 0 && drained == removed;
}

static bool offer_setting(struct agent *agent, const struct agent_options *options, const struct instance_spec *spec,
                          struct error *error) {
    struct own_instance *instance = find_by_id(agent, &spec->id);
    char id[INSTANCE_ID_SIZE];
    if (instance != NULL && instance->origin != ORIGIN_SETTINGS) {
        return error_set(error, "--service %s: this instance is registered: run `selkie deregister %s` first",
                         instance_id_format(&spec->id, id), id);
    }
    bool is_new_in_tags = instance == NULL && selkie_inet_port(&spec->id.address) == 0;
    const struct own_instance *hiding = is_new_in_tags ? find_hiding(agent, spec->id.service) : NULL;
    if (hiding != NULL) {
        return error_set(error,
                         "--tag service=%s would have no effect, because %s is registered: use --service instead",
                         spec->id.service, instance_id_format(&hiding->spec.id, id));
    }
    bool good = instance != NULL || is_new_in_tags || check_no_alias(agent, &spec->id, error);
    if (good && instance == NULL) {
        bool has_checks = instance_spec_has_check(spec) || check_list_next(&options->checks, &spec->id, NULL) != NULL;
        bool is_drained = replaces_drained(agent, spec->id.service);
        instance = own_instance_new(agent, ORIGIN_SETTINGS, has_checks);
        instance->is_drained = is_drained;
    }
    good = good && own_instance_offer(instance, spec, error);
    if (!good && selkie_inet_port(&spec->id.address) != 0) { /* lets origins_locate find the file and the line */
        error_prefix(error, "--service %s: ", instance_id_format(&spec->id, id));
    }
    return good;
}

bool services_change(struct agent *agent, const struct agent_options *options, struct error *error) {
    struct instance_spec spec;
    bool good = services_withdraw_removed(agent, options, error);
    for (size_t cursor = 0; good && service_settings_next(options, &cursor, &spec);) {
        good = evict_clients(agent, options, &spec.id, NULL, error) && offer_setting(agent, options, &spec, error);
    }
    LIST_EACH (each, &agent->services.instances, const struct own_instance, link) { /* an election may be new */
        good = good && (!each->is_offered || evict_clients(agent, options, &each->spec.id, each, error));
    }
    restore_clients(agent, options);
    return good;
}

void services_use_settings(struct agent *agent) {
    struct services *services = &agent->services;
    uint64_t delay_ms = 0;
    if (!services->is_running) {
        own_instance_init_host(&services->check_host, agent);
        services->is_running = true;
    }
    free_withdrawn(agent);
    uint64_t step_ms =
        min_u64(FIRST_CHECKS_WITHIN_MS / (list_length(&services->instances) + 1), FIRST_CHECKS_STEP_MAX_MS);
    LIST_EACH (instance, &services->instances, struct own_instance, link) {
        own_instance_use_checks(instance, delay_ms);
        delay_ms += step_ms;
    }
    notify_own_data(agent);
}

void services_stop(struct agent *agent) {
    LIST_EACH_SAFE (instance, &agent->services.instances, struct own_instance, link) {
        own_instance_free(instance);
    }
}

/* ---- Registrations ---- */

static bool would_hide_tags(const struct agent *agent, const struct instance_id *id) {
    const struct selkie_node_member self = own_member(agent->member.node);
    const char *service_tag = selkie_node_tag(&self, "service");
    return hides_tags(id, service_tag) && find_hiding(agent, service_tag) == NULL;
}

bool services_has_conflict(const struct agent *agent, const struct instance_id *id) {
    return find_conflict(agent, &agent->options, id) != NULL || would_hide_tags(agent, id);
}

static bool offer_registration(struct agent *agent, const struct instance_spec *spec, enum instance_origin origin,
                               bool is_drained, struct error *error) {
    struct own_instance *instance = find_by_id(agent, &spec->id);
    char id[INSTANCE_ID_SIZE];
    if (instance != NULL && instance->origin == ORIGIN_SETTINGS) {
        return error_set(error, "the instance %s is in the settings of the agent: %s",
                         instance_id_format(&spec->id, id),
                         origin == ORIGIN_CLIENT ? "it is the operator's" : "change it there");
    }
    if (would_hide_tags(agent, &spec->id)) {
        return error_set(error, "the instance %s would replace the service in this member's tags%s",
                         instance_id_format(&spec->id, id),
                         origin == ORIGIN_CLIENT ? "" : ": give that service a `service` line in the settings");
    }
    if (instance == NULL) {
        if (!check_no_alias(agent, &spec->id, error)) {
            return false;
        }
        const struct own_instance *other =
            origin == ORIGIN_CLIENT ? find_conflict(agent, &agent->options, &spec->id) : NULL;
        if (other != NULL) {
            return conflict_refuse(&agent->options.elections, &spec->id, &other->spec.id, error);
        }
        instance = own_instance_new(agent, origin, instance_spec_has_check(spec));
        instance->is_drained = is_drained;
    }
    if (!own_instance_offer(instance, spec, error)) {
        return false;
    }
    if (agent->services.is_running) {
        own_instance_use_checks(instance, 0);
    }
    return true;
}

bool services_register(struct agent *agent, const struct instance_spec *spec, bool is_client, bool is_drained,
                       struct error *error) {
    const bool good =
        (is_client || evict_clients(agent, &agent->options, &spec->id, NULL, error)) &&
        offer_registration(agent, spec, is_client ? ORIGIN_CLIENT : ORIGIN_REGISTRATION, is_drained, error);
    if (!good && !is_client) {
        restore_clients(agent, &agent->options);
    }
    free_withdrawn(agent);
    notify_if_running(agent);
    return good;
}

bool services_deregister(struct agent *agent, const struct instance_id *id, struct error *error) {
    struct own_instance *instance = find_by_id(agent, id);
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

/* ---- Draining ---- */

/* A name alone finds the first instance, which is the service in the tags if there is one. */
static bool find_in_node(const struct agent *agent, const struct instance_id *selector,
                         struct selkie_node_instance *found) {
    const struct selkie_node_member self = own_member(agent->member.node);
    struct selkie_cursor cursor = {0};
    bool is_name = selkie_inet_port(&selector->address) == 0;
    while (selkie_node_next_instance(&self, &cursor, found)) {
        const struct instance_id id = instance_id_of(found);
        if (is_name ? instance_id_selects(selector, &id) : instance_id_equal(selector, &id)) {
            return true;
        }
    }
    return false;
}

static bool recheck_if_drained(struct agent *agent, const struct instance_id *id, struct error *error) {
    struct selkie_node_instance in_node;
    bool is_drained = find_in_node(agent, id, &in_node) && in_node.is_draining;
    struct own_instance *instance = is_drained ? find_by_view(agent, &in_node) : NULL;
    return instance == NULL || own_instance_recheck(instance, error);
}

/* `address`: NULL for all instances of the service. */
static bool drain_in_node(struct agent *agent, const char *service, const struct selkie_inet *address, bool is_draining,
                          struct error *error) {
    int failed = selkie_node_drain_instance(agent->member.node, service, address, is_draining);
    return failed == 0 || error_set(error, "the service %s: %s", service, agent_strerror(agent, failed));
}

/* Each change of the member data takes time that grows with the cluster, so a name drains its instances in one. */
bool services_drain(struct agent *agent, const char *instances, bool is_draining, struct error *error) {
    const struct selkie_node_member self = own_member(agent->member.node);
    struct instance_id id;
    if (!instance_id_read(&id, instances, error)) {
        return false;
    }
    json_t *own = describe_services(&self), *selected = service_select(own, &id), *service;
    const bool is_name = selkie_inet_port(&id.address) == 0;
    bool good = json_array_size(selected) > 0 || service_refuse_unknown(own, instances, error);
    size_t i;
    json_array_foreach(selected, i, service) {
        good = good && instance_id_read(&id, json_text_of(service, "id"), error);
        good = good && (is_draining || recheck_if_drained(agent, &id, error));
        good = good && (is_name || drain_in_node(agent, id.service, &id.address, is_draining, error));
    }
    good = good && (!is_name || drain_in_node(agent, id.service, NULL, is_draining, error));
    json_decref(selected);
    json_decref(own);
    notify_if_running(agent);
    return good;
}

void services_recheck_all(struct agent *agent) {
    struct error error;
    LIST_EACH (instance, &agent->services.instances, struct own_instance, link) {
        if (!own_instance_recheck(instance, &error)) {
            log_write(&agent->options.log, SELKIE_LOG_ERROR, "%s", error.text);
        }
    }
    notify_if_running(agent);
}

/* ---- Details that the node does not have ---- */

const char *services_reason(const struct agent *agent, const struct selkie_node_instance *instance) {
    const struct own_instance *own = find_by_view(agent, instance);
    return own != NULL && own->health != SELKIE_HEALTH_PASSING ? checks_reason(&own->checks) : NULL;
}

const char *services_explain(const struct agent *agent, const char *instance) {
    struct instance_id id;
    struct selkie_node_instance in_node;
    struct error ignored;
    return instance_id_read(&id, instance, &ignored) && find_in_node(agent, &id, &in_node)
               ? services_reason(agent, &in_node)
               : NULL;
}

const char *services_origin(const struct agent *agent, const struct selkie_node_instance *instance) {
    const struct own_instance *own = find_by_view(agent, instance);
    if (own == NULL) {
        return "tags";
    }
    return own->origin == ORIGIN_SETTINGS ? "settings" : "registration";
}
