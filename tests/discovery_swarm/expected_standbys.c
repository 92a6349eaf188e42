#include "expected_standbys.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MINUTE_US SELKIE_S(60)

enum { KEY_SIZE = 500 };

struct expected_standbys {
    struct catalog *catalog;
    const selkie_node *node;
    struct catalog_observer observer;
    json_t *passed_us; /* by endpoint: when it last passed */
    json_t *failed;    /* the endpoints that have failed since they last passed: when the catalog last had them */
    json_t *standbys;  /* the same for the standbys */
};

static const char *format_key(char key[KEY_SIZE], const struct catalog_member *member,
                              const struct catalog_instance *instance) {
    snprintf(key, KEY_SIZE, "%s %s %s %u", instance->record.service, member->ip, instance->address,
             instance->record.port);
    return key;
}

static bool is_within(const json_t *times, const char *key, uint64_t now_us, uint64_t duration_us) {
    const json_t *time_us = json_object_get(times, key);
    return time_us != NULL && now_us - (uint64_t)json_integer_value(time_us) < duration_us;
}

static void set_time(json_t *times, const char *key, uint64_t time_us) {
    (void)json_object_set_new(times, key, json_integer((json_int_t)time_us));
}

static bool passes(const struct catalog_member *member, const struct catalog_instance *instance) {
    return !member->is_failed && instance->health == INSTANCE_PASSING;
}

static void mark_unless_any_passes(struct expected_standbys *expected, const char *name, uint64_t now_us) {
    const struct catalog_service *service = catalog_find_service(expected->catalog, name);
    const struct catalog_instances list = service != NULL ? service->instances : (struct catalog_instances){0};
    char key[KEY_SIZE];
    for (size_t i = 0; i < list.count; i++) {
        if (passes(list.items[i]->member, list.items[i])) {
            return;
        }
    }
    for (size_t i = 0; i < list.count; i++) {
        format_key(key, list.items[i]->member, list.items[i]);
        if (list.items[i]->status == STATUS_CRITICAL || json_object_get(expected->failed, key) != NULL) {
            set_time(expected->failed, key, now_us);
        }
    }
    const char *endpoint;
    json_t *seen_us;
    json_object_foreach(expected->failed, endpoint, seen_us) {
        const bool is_of_service = strncmp(endpoint, name, strlen(name)) == 0 && endpoint[strlen(name)] == ' ';
        if (is_of_service && !is_within(expected->passed_us, endpoint, now_us, MINUTE_US)) {
            (void)json_object_set(expected->standbys, endpoint, seen_us);
        }
    }
}

static void note_failures(struct expected_standbys *expected, const struct catalog_member *before,
                          const struct catalog_member *after, uint64_t now_us) {
    char key[KEY_SIZE];
    for (size_t i = 0; i < before->instances.count; i++) {
        format_key(key, before, before->instances.items[i]);
        if (before->instances.items[i]->status == STATUS_CRITICAL || json_object_get(expected->failed, key) != NULL) {
            set_time(expected->failed, key, now_us);
        }
    }
    for (size_t i = 0; i < before->instances.count; i++) {
        if (passes(before, before->instances.items[i])) {
            (void)json_object_del(expected->failed, format_key(key, before, before->instances.items[i]));
        }
    }
    for (size_t i = 0; i < after->instances.count; i++) {
        if (!is_within(expected->failed, format_key(key, after, after->instances.items[i]), now_us, 15 * MINUTE_US)) {
            (void)json_object_del(expected->failed, key);
        }
    }
}

static void on_changed(void *context, const struct catalog_change *change) {
    static const struct catalog_member nobody;
    struct expected_standbys *expected = context;
    const struct catalog_member *before = change->before != NULL ? change->before : &nobody;
    const struct catalog_member *after = change->after != NULL ? change->after : &nobody;
    const uint64_t now_us = selkie_node_now(expected->node);
    char key[KEY_SIZE];
    note_failures(expected, before, after, now_us);
    for (size_t i = 0; i < before->instances.count; i++) {
        format_key(key, before, before->instances.items[i]);
        if (passes(before, before->instances.items[i])) {
            set_time(expected->passed_us, key, now_us);
        } else if (json_object_get(expected->standbys, key) != NULL) {
            set_time(expected->standbys, key, now_us);
        }
    }
    for (size_t i = 0; i < after->instances.count && json_object_size(expected->standbys) > 0; i++) {
        format_key(key, after, after->instances.items[i]);
        if (passes(after, after->instances.items[i]) || !is_within(expected->standbys, key, now_us, 15 * MINUTE_US)) {
            (void)json_object_del(expected->standbys, key);
        }
    }
    for (size_t i = 0; i < before->instances.count; i++) {
        if (passes(before, before->instances.items[i])) {
            mark_unless_any_passes(expected, before->instances.items[i]->record.service, now_us);
        }
    }
}

struct expected_standbys *expected_standbys_new(struct catalog *catalog, const selkie_node *node) {
    struct expected_standbys *expected = calloc(1, sizeof *expected);
    if (expected == NULL) {
        abort();
    }
    *expected = (struct expected_standbys){catalog,       node,          {.changed = on_changed, .context = expected},
                                           json_object(), json_object(), json_object()};
    catalog_observe(catalog, &expected->observer);
    return expected;
}

void expected_standbys_free(struct expected_standbys *expected) {
    catalog_unobserve(expected->catalog, &expected->observer);
    json_decref(expected->passed_us);
    json_decref(expected->failed);
    json_decref(expected->standbys);
    free(expected);
}

bool expected_standbys_include(const struct expected_standbys *expected, const struct catalog_instance *instance) {
    char key[KEY_SIZE];
    return instance->health != INSTANCE_PASSING &&
           json_object_get(expected->standbys, format_key(key, instance->member, instance)) != NULL;
}
