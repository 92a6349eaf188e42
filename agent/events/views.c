#include "agent/events/views.h"

#include "agent/events/describe.h"
#include "agent/events/instance_views.h"
#include "cli/memory.h"

#include <ctype.h>
#include <stdlib.h>

/* ---- Services ---- */

static void describe_record(json_t *object, const struct instance_record *record) {
    json_t *meta = json_object(), *checks = json_array();
    for (size_t i = 0; i < record->meta_count; i++) {
        json_put(meta, record->meta[i].key, json_text(record->meta[i].value));
    }
    for (size_t i = 0; i < record->check_count; i++) {
        json_t *check = json_object();
        json_put(check, "id", json_text(record->checks[i].id));
        json_put(check, "name", json_text(record->checks[i].name));
        json_put(check, "type", json_text(record->checks[i].type));
        json_put(check, "status", json_string(record_status_name(record->checks[i].status)));
        json_append(checks, check);
    }
    json_put(object, "meta", meta);
    json_put(object, "checks", checks);
    json_put(object, "drain_reason", record->is_draining ? json_text(record->drain_reason) : json_null());
}

json_t *view_service(const struct catalog *catalog, const struct catalog_instance *instance) {
    const struct catalog_member *member = instance->member;
    if (member->is_failed) {
        return NULL;
    }
    json_t *object = view_instance(catalog, instance);
    if (instance->has_record) {
        describe_record(object, &instance->record);
    }
    json_put(object, "reason", json_null());
    json_put(object, "member", json_text(member->has_name ? member->name : ""));
    json_put(object, "member_address", describe_address(&member->address));
    json_put(object, "self", json_boolean(member->is_self));
    json_put(object, "maintenance", json_text_or_null(machine_drain_reason(member)));
    json_put(object, "origin", json_null());
    return object;
}

void view_count_passing(json_t *counts, const struct catalog_member *member) {
    char service[SERVICE_NAME_SIZE];
    for (size_t i = 0; i < member->instances.count && !member->is_failed; i++) {
        const struct catalog_instance *instance = member->instances.items[i];
        const json_t *sum = json_object_get(counts, service_name_lower(instance->record.service, service));
        const int passing = instance->health == INSTANCE_PASSING ? 1 : 0; /* a service without any gets a count too */
        json_put(counts, service, json_integer(json_integer_value(sum) + passing));
    }
}

/* ---- Targets ---- */

static void put_label(json_t *labels, const char *prefix, const char *key, const char *value) {
    char *name = memory_copy("__meta_selkie_");
    memory_append(&name, "", prefix);
    memory_append(&name, "", key);
    for (char *c = name; *c != '\0'; c++) {
        *c = isalnum((unsigned char)*c) ? *c : '_';
    }
    json_put(labels, name, json_text(value));
    free(name);
}

/* As in Prometheus's own discoveries, commas enclose each tag, so that one regular expression finds it. */
static void put_tags_label(json_t *labels, const struct instance_record *record) {
    char *tags = memory_copy(",");
    for (size_t i = 0; i < record->tag_count; i++) {
        memory_append(&tags, "", record->tags[i]);
        memory_append(&tags, "", ",");
    }
    put_label(labels, "tags", "", tags);
    free(tags);
}

static const char *name_state(const struct catalog *catalog, const struct catalog_instance *instance) {
    if (instance->member->is_failed && !catalog_is_kept(catalog, instance)) {
        return "lost";
    }
    if (catalog_is_left_out(catalog, instance)) {
        return "impaired";
    }
    return instance_health_name(instance->health);
}

static json_t *describe_labels(const struct catalog *catalog, const struct catalog_instance *instance) {
    const struct catalog_member *member = instance->member;
    const struct instance_record *record = &instance->record;
    const char *key;
    json_t *labels = json_object(), *member_tags = describe_tags(member->tags), *value;
    put_label(labels, "service", "", record->service);
    put_label(labels, "id", "", record->id);
    put_label(labels, "state", "", name_state(catalog, instance));
    put_label(labels, "member", "", member->name);
    put_tags_label(labels, record);
    for (size_t i = 0; i < record->meta_count; i++) {
        put_label(labels, "meta_", record->meta[i].key, record->meta[i].value);
    }
    json_object_foreach(member_tags, key, value) {
        put_label(labels, "member_tag_", key, json_string_value(value));
    }
    json_decref(member_tags);
    return labels;
}

json_t *view_target(const struct catalog *catalog, const struct catalog_instance *instance) {
    if (instance->is_incomplete || instance->record.port == 0) {
        return NULL;
    }
    json_t *group = json_object(), *targets = json_array();
    json_append(targets, describe_host_and_port(instance->address, instance->record.port));
    json_put(group, "targets", targets);
    json_put(group, "labels", describe_labels(catalog, instance));
    return group;
}
