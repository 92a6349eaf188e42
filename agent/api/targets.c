/* GET /v1/targets: the instances in the format of Prometheus's http_sd_configs. */
#define _GNU_SOURCE /* FNM_CASEFOLD */
#include "agent/api/requests.h"
#include "agent/catalog/old_catalog.h"
#include "agent/events/describe.h"
#include "agent/http/target.h"
#include "cli/memory.h"
#include "cli/suggestion.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

enum { WANTED_TAGS_MAX = 16 };

struct target_listing {
    struct agent *agent;
    const char *name; /* NULL: all */
    const char *tags[WANTED_TAGS_MAX];
    size_t tag_count;

    /* The catalog may change between two steps, so the listing continues after a copy of the last instance's key. */
    struct catalog_instance last;
    struct catalog_member last_member;
    char service[SERVICE_NAME_SIZE], id[RECORD_ID_MAX + 1], member_name[SELKIE_DATA_MAX];
    char query[];
};

/* ---- Labels ---- */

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

static json_t *describe_labels(const struct catalog_instance *instance) {
    const struct catalog_member *member = instance->member;
    const struct instance_record *record = &instance->record;
    const char *state = catalog_instance_state(instance, member->maintenance != NULL), *key;
    json_t *labels = json_object(), *member_tags = describe_tags(member->tags), *value;
    put_label(labels, "service", "", record->service);
    put_label(labels, "id", "", record->id);
    put_label(labels, "state", "", member->is_failed && !instance->is_held ? "lost" : state);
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

/* ---- The list ---- */

static bool has_wanted_tags(const struct target_listing *listing, const struct instance_record *record) {
    size_t found = 0;
    for (size_t wanted = 0; wanted < listing->tag_count; wanted++) {
        size_t i = 0;
        while (i < record->tag_count && strcasecmp(record->tags[i], listing->tags[wanted]) != 0) {
            i++;
        }
        found += i < record->tag_count;
    }
    return found == listing->tag_count;
}

static const struct catalog_instance *advance_listing(struct target_listing *listing) {
    const struct catalog_instances all = service_catalog_read(listing->agent)->instances;
    size_t low = 0, high = all.count;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (service_catalog_compare_instances(all.items[middle], &listing->last) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == all.count) {
        return NULL;
    }
    const struct catalog_instance *next = all.items[low];
    snprintf(listing->service, sizeof listing->service, "%s", next->record.service);
    snprintf(listing->id, sizeof listing->id, "%s", next->record.id);
    snprintf(listing->member_name, sizeof listing->member_name, "%s", next->member->name);
    listing->last_member.address = next->member->address;
    return next;
}

static bool list_next_target(void *context, json_t *groups) {
    struct target_listing *listing = context;
    const struct catalog_instance *instance = advance_listing(listing);
    if (instance != NULL && instance->record.port != 0 && has_wanted_tags(listing, &instance->record) &&
        (listing->name == NULL || fnmatch(listing->name, instance->record.service, FNM_CASEFOLD) == 0)) {
        json_t *group = json_object(), *targets = json_array();
        json_append(targets, describe_host_and_port(instance->address, instance->record.port));
        json_put(group, "targets", targets);
        json_put(group, "labels", describe_labels(instance));
        json_append(groups, group);
    }
    return instance != NULL;
}

static bool read_target_filter(struct target_listing *listing, struct error *error) {
    static const char *const names[] = {"name", "tag", NULL};
    const char *name, *value;
    for (char *query = listing->query; http_target_next(&query, &name, &value);) {
        if (strcmp(name, "name") == 0) {
            listing->name = value;
        } else if (strcmp(name, "tag") != 0) {
            return suggestion_refuse("parameter", name, names, error);
        } else if (listing->tag_count == WANTED_TAGS_MAX) {
            return error_set(error, "too many tags: at most %d are expected", WANTED_TAGS_MAX);
        } else {
            listing->tags[listing->tag_count++] = value;
        }
    }
    return true;
}

/* Returns NULL if the filter can match several services. */
static const char *single_service(const struct target_listing *listing) {
    return listing->name != NULL && strpbrk(listing->name, "*?[\\") == NULL ? listing->name : NULL;
}

/* Prometheus keeps its targets after an error, and drops those that a successful response lacks. */
void get_targets(struct agent *agent, struct http_request *request) {
    struct error error;
    const size_t query_size = strlen(request->query) + 1;
    struct target_listing *listing = memory_zeroed(1, sizeof *listing + query_size);
    memcpy(listing->query, request->query, query_size);
    const bool is_valid = read_target_filter(listing, &error);
    const char *refusal = is_valid ? service_catalog_unavailable(agent, single_service(listing)) : error.text;
    if (refusal != NULL) {
        respond_error(request, is_valid ? 503 : 400, refusal);
        free(listing);
        return;
    }
    listing->agent = agent;
    listing->last_member.name = listing->member_name;
    listing->last = (struct catalog_instance){.record = {.service = listing->service, .id = listing->id},
                                              .member = &listing->last_member};
    respond_list(request, NULL, NULL, (struct list_source){list_next_target, free, listing});
}
