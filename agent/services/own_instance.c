#include "agent/services/own_instance.h"

#include "agent/agent_state.h"
#include "agent/checks/target.h"
#include "agent/dns/local_address.h"
#include "agent/events/notify.h"
#include "agent/own_member.h"
#include "base/panic.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct own_instance *own_instance_new(struct agent *agent, enum instance_origin origin, bool has_checks) {
    struct own_instance *instance = memory_zeroed(1, sizeof *instance);
    instance->agent = agent;
    instance->origin = origin;
    instance->health = has_checks ? SELKIE_HEALTH_UNCHECKED : SELKIE_HEALTH_PASSING;
    instance->checks = (struct checks){.host = &agent->services.check_host, .context = instance};
    return instance;
}

void own_instance_free(struct own_instance *instance) {
    checks_stop(&instance->checks);
    free(instance);
}

/* ---- In the node ---- */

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
           error_set(error, "the service %s: %s", instance_id_format(id, text), own_member_strerror(failed));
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

bool own_instance_offer(struct own_instance *instance, const struct instance_spec *spec, struct error *error) {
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

bool own_instance_withdraw(struct own_instance *instance, struct error *error) {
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

/* ---- Callbacks of the checks ---- */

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

void own_instance_init_host(struct check_host *host, struct agent *agent) {
    *host = (struct check_host){.loop = &agent->loop,
                                .log = &agent->options.log,
                                .checked = on_checked,
                                .locate = locate,
                                .environment = make_environment,
                                .label = write_label};
}

/* ---- Checks ---- */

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

void own_instance_use_checks(struct own_instance *instance, uint64_t delay_ms) {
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

bool own_instance_recheck(struct own_instance *instance, struct error *error) {
    if (instance->checks.first == NULL) {
        return true;
    }
    if (!publish_health(instance, SELKIE_HEALTH_UNCHECKED, error)) {
        return false;
    }
    checks_restart(&instance->checks);
    return true;
}
