/* Describes an own instance as a record (own_instance.h). */
#include "agent/base/address_text.h"
#include "agent/instances/record.h"
#include "agent/services/own_instance.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum { RETRY_MS = 2000 };

static const char *format_host(const struct instance_id *id, char text[SELKIE_INET_TEXT_SIZE]) {
    return selkie_inet_is_unspecified(&id->address) ? id->host : address_text_format_ip(&id->address, text);
}

const char *own_instance_host(const struct own_instance *instance, char text[SELKIE_INET_TEXT_SIZE]) {
    return format_host(&instance->spec->id, text);
}

/* ---- The lists of a record, which free_lists frees ---- */

static void list_tags(struct instance_record *record, const json_t *tags) {
    const char **list = memory_zeroed(json_array_size(tags) + 1, sizeof *list);
    for (; record->tag_count < json_array_size(tags); record->tag_count++) {
        list[record->tag_count] = json_string_value(json_array_get(tags, record->tag_count));
    }
    record->tags = list;
}

static void list_pairs(struct instance_record *record, const json_t *details) {
    json_t *meta = json_object_get(details, "meta"), *addresses = json_object_get(details, "tagged_addresses"), *value;
    struct record_meta *pairs = memory_zeroed(json_object_size(meta) + 1, sizeof *pairs);
    struct record_address *tagged = memory_zeroed(json_object_size(addresses) + 1, sizeof *tagged);
    const char *key;
    json_object_foreach(meta, key, value) {
        pairs[record->meta_count++] = (struct record_meta){key, json_string_value(value)};
    }
    json_object_foreach(addresses, key, value) {
        tagged[record->tagged_address_count++] =
            (struct record_address){key, json_text_of(value, "address"), (uint16_t)json_count_of(value, "port")};
    }
    record->meta = pairs;
    record->tagged_addresses = tagged;
}

/* A check that is only planned has the status of the running check that it replaces. */
static void list_checks(struct instance_record *record, const struct checks *planned, const struct checks *running) {
    static const enum record_status statuses[] = {[HEALTH_UNKNOWN] = RECORD_STARTING,
                                                  [HEALTH_PASSING] = RECORD_PASSING,
                                                  [HEALTH_FAILING] = RECORD_CRITICAL,
                                                  [HEALTH_WARNING] = RECORD_WARNING};
    struct record_check *list = memory_zeroed(list_length(&planned->list) + 1, sizeof *list);
    for (const struct check *check = NULL; (check = checks_next(planned, check)) != NULL;) {
        struct check_view view = check_describe(check);
        const struct check *old = planned != running ? checks_find(running, view.id) : NULL;
        if (old != NULL && strcmp(check_describe(old).type, view.type) == 0) {
            view.state = check_describe(old).state;
        }
        const char *type = strcmp(view.type, "script") == 0 ? "program" : view.type;
        list[record->check_count++] = (struct record_check){view.id, view.name, type, statuses[view.state]};
    }
    record->checks = list;
}

static void free_lists(const struct instance_record *record) {
    free((void *)record->tags);
    free((void *)record->meta);
    free((void *)record->tagged_addresses);
    free((void *)record->checks);
}

bool instance_spec_fits_record(const struct instance_spec *spec) {
    char id[INSTANCE_ID_SIZE], host[SELKIE_INET_TEXT_SIZE];
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    json_t *tags = instance_spec_tags(spec);
    const json_t *named = json_object_get(spec->details, "checks");
    struct record_check *checks = memory_zeroed(json_array_size(named) + 1, sizeof *checks);
    struct instance_record record = {.id = instance_id_format(&spec->id, id),
                                     .service = spec->id.service,
                                     .host = format_host(&spec->id, host),
                                     .checks = checks};
    for (; record.check_count < json_array_size(named); record.check_count++) {
        const json_t *check = json_array_get(named, record.check_count);
        const char *type = json_object_get(check, "http") != NULL ? "http" : "tcp"; /* as long as "ttl" */
        checks[record.check_count] =
            (struct record_check){json_text_of(check, "id"), json_text_of(check, "name"), type, RECORD_PASSING};
    }
    list_tags(&record, tags);
    list_pairs(&record, spec->details);
    const bool fits = record_encode(&record, bytes) > 0;
    free_lists(&record);
    json_decref(tags);
    return fits;
}

/* ---- Deferred work ---- */

static void on_deferred(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    struct error ignored;
    agent->services.state_changed(agent);
    OWN_INSTANCES_EACH (each, agent) {
        if (each->is_record_pending && !agent->context.is_leaving) {
            (void)own_instance_write_record(each, &each->checks, &ignored);
        }
        if (each->is_record_pending && !agent->context.is_leaving) {
            (void)uv_timer_start(timer, on_deferred, RETRY_MS, 0);
        }
    }
}

void own_instances_defer(struct agent *agent) {
    struct services *services = &agent->services;
    if (services->timer == NULL) {
        services->timer = memory_zeroed(1, sizeof *services->timer);
        (void)uv_timer_init(&agent->loop, services->timer);
        services->timer->data = agent;
    }
    (void)uv_timer_start(services->timer, on_deferred, 0, 0);
}

static void free_timer(uv_handle_t *timer) {
    free(timer);
}

void own_instances_cancel_deferred(struct agent *agent) {
    if (agent->services.timer != NULL) {
        uv_close((uv_handle_t *)agent->services.timer, free_timer);
        agent->services.timer = NULL;
    }
}

/* ---- Publishing ---- */

/* The limits of one member must not keep the agent from starting, or its instances out of member data. The first
 * call of own_instance_use_checks starts the retries. */
static void postpone_record(struct own_instance *instance, struct error *problem) {
    char id[INSTANCE_ID_SIZE];
    if (!instance->is_record_pending) {
        log_write(&instance->agent->options.log, SELKIE_LOG_ERROR, "%s: %s. Retrying",
                  instance_id_format(&instance->spec->id, id), problem->text);
    }
    problem->text[0] = '\0';
    instance->has_record = instance->is_record_pending = true;
}

enum service_result own_instance_write_record(struct own_instance *instance, const struct checks *checks,
                                              struct error *error) {
    const struct instance_spec *spec = instance->spec;
    char id[INSTANCE_ID_SIZE], host[SELKIE_INET_TEXT_SIZE];
    json_t *tags = instance_spec_tags(spec);
    const json_t *warning_weight = json_object_get(spec->details, "warning_weight");
    struct instance_record record = {.id = instance_id_format(&spec->id, id),
                                     .service = spec->id.service,
                                     .host = own_instance_host(instance, host),
                                     .port = selkie_inet_port(&spec->id.address),
                                     .weight = spec->weight,
                                     .warning_weight =
                                         warning_weight != NULL ? (uint16_t)json_integer_value(warning_weight) : 1,
                                     .is_strict = spec->is_strict,
                                     .is_strict_implied = spec->is_strict_implied,
                                     .has_tag_override = json_flag_of(spec->details, "tag_override"),
                                     .is_draining = instance->drain != NULL,
                                     .drain_reason = instance->drain};
    list_tags(&record, tags);
    list_pairs(&record, spec->details);
    list_checks(&record, checks, &instance->checks);
    const int failed = record_publish(instance->agent, &record, error);
    free_lists(&record);
    json_decref(tags);
    if (failed == SELKIE_NODE_E_KV_FULL && (instance->is_record_pending || !instance->agent->services.is_running)) {
        postpone_record(instance, error);
        return SERVICE_OK;
    }
    instance->has_record |= failed == 0;
    instance->is_record_pending &= failed != 0;
    return service_result_of(failed);
}
