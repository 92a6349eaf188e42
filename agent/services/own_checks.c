/* Runs the health checks of an own instance (own_instance.h). */
#include "agent/base/local_address.h"
#include "agent/base/own_member.h"
#include "agent/checks/target.h"
#include "agent/services/own_instance.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool publish_health(struct own_instance *instance, enum selkie_health health, struct error *error) {
    const enum selkie_health before = instance->health;
    instance->health = health;
    if (!own_instance_publish(instance, error)) {
        instance->health = before;
        return false;
    }
    instance->published_version = instance->checks.version;
    return true;
}

/* ---- Callbacks of the checks ---- */

/* An instance keeps its health while a check that was added later has no verdict yet. */
static void on_checked(void *context) {
    struct own_instance *instance = context;
    struct agent *agent = instance->agent;
    const enum health_state state = checks_state(&instance->checks);
    enum selkie_health health = state == HEALTH_FAILING ? SELKIE_HEALTH_FAILING : SELKIE_HEALTH_PASSING;
    health = state == HEALTH_UNKNOWN ? instance->health : health;
    const bool is_record_stale = instance->has_record && instance->published_version != instance->checks.version;
    struct error error;
    if (agent->context.is_leaving || (health == instance->health && !is_record_stale)) {
        return;
    }
    if (!publish_health(instance, health, &error)) { /* the next result tries again */
        log_write(&agent->options.log, SELKIE_LOG_ERROR, "%s", error.text);
    }
    if (agent->services.is_running) {
        notify_own_data(agent);
    }
    if (instance->has_record) {
        own_instances_defer(agent);
    }
}

static void on_failed_too_long(void *context) {
    const struct own_instance *instance = context;
    const struct instance_id id = instance->spec->id;
    instance->agent->services.failed_too_long(instance->agent, &id);
}

/* If the tags no longer describe the instance, it has no port. */
static struct selkie_node_instance current_view(const struct own_instance *instance) {
    const struct instance_spec *spec = instance->spec;
    struct selkie_node_instance view = {.service = spec->id.service, .tags = ""};
    if (instance_id_is_name(&spec->id)) {
        struct selkie_node_instance entry;
        return own_instance_find_entry(instance, &entry) ? entry : view;
    }
    view.tags = spec->tags;
    view.weight = spec->weight != 0 ? spec->weight : 1;
    view.has_own_address = !selkie_inet_is_unspecified(&spec->id.address) || spec->id.host[0] != '\0';
    view.address = view.has_own_address ? spec->id.address : own_member(instance->agent->member.node).address;
    selkie_inet_set_port(&view.address, selkie_inet_port(&spec->id.address));
    return view;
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
                                    .host = instance->spec->id.host,
                                    .has_own_address = view.has_own_address,
                                    .is_behind_nat =
                                        !view.has_own_address && is_behind_nat(instance->agent, &view.address)};
}

static struct environment make_environment(void *context) {
    const struct own_instance *instance = context;
    const struct selkie_node_instance view = current_view(instance);
    struct environment environment = environment_make(instance->agent->options.socket);
    environment_put_instance_as(&environment, &view,
                                instance_id_is_name(&instance->spec->id) ? NULL : &instance->spec->id);
    return environment;
}

static void write_label(void *context, char label[INSTANCE_ID_SIZE]) {
    const struct own_instance *instance = context;
    const struct instance_id *id = &instance->spec->id;
    unsigned count = 0;
    OWN_INSTANCES_EACH (each, instance->agent) {
        count += each->is_offered && strcasecmp(each->spec->id.service, id->service) == 0;
    }
    if (count > 1) {
        (void)instance_id_format(id, label);
    } else {
        snprintf(label, INSTANCE_ID_SIZE, "%s", id->service);
    }
}

void own_checks_init_host(struct agent *agent) {
    agent->services.check_host = (struct check_host){.loop = &agent->loop,
                                                     .log = &agent->options.log,
                                                     .checked = on_checked,
                                                     .locate = locate,
                                                     .environment = make_environment,
                                                     .label = write_label,
                                                     .failed_too_long = on_failed_too_long};
}

/* ---- Starting ---- */

void own_instance_use_checks(struct own_instance *instance, uint64_t delay_ms) {
    own_instance_fill_checks(instance, &instance->checks, delay_ms);
    json_decref(instance->saved_checks);
    instance->saved_checks = NULL;
    instance->has_stale_checks = false;
    instance->published_version = UINT64_MAX; /* the record may have been lost with a credential */
    on_checked(instance);                     /* a failing check may be gone */
}

bool own_instance_recheck(struct own_instance *instance, struct error *error) {
    if (list_is_empty(&instance->checks.list)) {
        return true;
    }
    checks_restart(&instance->checks);
    if (checks_state(&instance->checks) != HEALTH_UNKNOWN) { /* TTL checks keep their state */
        on_checked(instance);
        return true;
    }
    return publish_health(instance, SELKIE_HEALTH_UNCHECKED, error);
}
