/* Finds the instances that must not be kept in a gossip cut, because another instance has taken over from them.
 *
 * Consul's format has no `strict`, so any instance in that format may be the primary of a database. While its member is
 * suspect or failed, such an instance is replaceable. It is replaced when an instance of another member begins to pass
 * with its service and all its tags. It stays replaced until its member is alive again, whatever becomes of that
 * successor.
 *
 * After a restart, the agent can see the successor before it restores the failed member. So until then, it notes which
 * tags have passed. */
#include "agent/catalog/state.h"
#include "base/fnv.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

/* ---- Tags ---- */

static bool has_tag(const struct instance_record *record, const char *tag) {
    for (size_t i = 0; i < record->tag_count; i++) {
        if (strcasecmp(record->tags[i], tag) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_all_tags(const struct instance_record *record, const struct instance_record *wanted) {
    for (size_t i = 0; i < wanted->tag_count; i++) {
        if (!has_tag(record, wanted->tags[i])) {
            return false;
        }
    }
    return true;
}

/* ---- After a restart ---- */

static bool is_restoring(const struct catalog *catalog) {
    return catalog->saved.members != NULL;
}

/* The hash is the key, so that thousands of equal instances need one list of tags. */
static void note_passing_tags(json_t *services, const char *service, const struct instance_record *record) {
    char key[17];
    uint64_t hash = FNV64_INIT;
    json_t *tags = json_array();
    for (size_t i = 0; i < record->tag_count; i++) {
        hash = fnv64_add(hash, record->tags[i], strlen(record->tags[i]) + 1);
        json_append(tags, json_text(record->tags[i]));
    }
    if (json_object_get(services, service) == NULL) {
        json_put(services, service, json_object());
    }
    snprintf(key, sizeof key, "%016" PRIx64, hash);
    json_put(json_object_get(services, service), key, tags);
}

static bool has_passed_with_tags(const json_t *services, const char *service, const struct instance_record *wanted) {
    json_t *lists = json_object_get(services, service);
    const char *key, *tags[RECORD_ITEMS_MAX];
    const json_t *list;
    json_object_foreach(lists, key, list) {
        struct instance_record passed = {.tags = tags};
        for (size_t i = 0; i < json_array_size(list) && i < RECORD_ITEMS_MAX; i++) {
            tags[passed.tag_count++] = json_string_value(json_array_get(list, i));
        }
        if (has_all_tags(&passed, wanted)) {
            return true;
        }
    }
    return false;
}

/* ---- Replaceable instances ---- */

static int order_by_pointer(const void *a, const void *b) {
    return ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

bool successors_is_replaced(const struct catalog_instance *instance) {
    return instance->source != NULL && instance->source->is_replaced;
}

/* Only a record says that `strict` is implied, so such an instance has a source. */
static bool is_replaceable(const struct catalog_instance *instance) {
    const bool is_silent = instance->member->is_suspect || instance->member->is_failed;
    return is_silent && instance->record.is_strict_implied && instance->health == INSTANCE_PASSING;
}

static void add_replaceable(const struct catalog *catalog, struct tracked_service *tracked,
                            const struct catalog_instance *instance, const struct catalog_instance *previous) {
    struct known_record *known = instance->source;
    if (previous != NULL) {
        known->is_replaced = successors_is_replaced(previous);
    } else if (instance->member->is_failed) {
        known->is_replaced = has_passed_with_tags(catalog->saved.passed_tags, tracked->name, &instance->record);
    }
    if (!known->is_replaced) {
        sorted_insert(&tracked->replaceable, order_by_pointer, instance, instance);
    }
}

void successors_remove_instance(struct tracked_service *tracked, const struct catalog_instance *instance) {
    if (is_replaceable(instance) && !successors_is_replaced(instance)) {
        sorted_remove(&tracked->replaceable, order_by_pointer, instance, instance);
    }
}

/* ---- Successors ---- */

/* Some readers do not show an instance whose record is missing. */
static bool is_passing(const struct catalog_instance *instance) {
    return instance != NULL && instance->health == INSTANCE_PASSING && !instance->is_incomplete;
}

static bool can_replace(const struct catalog_instance *instance, const struct catalog_instance *other) {
    return is_passing(instance) && instance->member != other->member && has_all_tags(&instance->record, &other->record);
}

/* A promotion can also change the tags of an instance that passes all along. A member that returns with the same
 * instance takes over nothing: after a cut, the first to return would otherwise replace all others. */
static bool may_have_taken_over(const struct catalog *catalog, const struct catalog_instance *instance,
                                const struct catalog_instance *previous) {
    if (!is_passing(instance) || instance->member->is_failed) {
        return false;
    }
    if (previous == NULL && instance->member->is_suspect && is_restoring(catalog)) {
        return false; /* it is new only to this agent, and is probably behind the same cut */
    }
    return !is_passing(previous) || previous->digest != instance->digest;
}

/* The service needs no new version for this, because the change of the successor gives it one. */
static void mark_replaced(struct sorted *replaceable, const struct catalog_instance *successor,
                          const struct catalog_instance *previous) {
    size_t remaining = 0;
    for (size_t i = 0; i < replaceable->count; i++) {
        struct catalog_instance *other = replaceable->items[i];
        if (can_replace(successor, other) && !can_replace(previous, other)) {
            other->source->is_replaced = true;
        } else {
            replaceable->items[remaining++] = other;
        }
    }
    replaceable->count = remaining;
}

void successors_add_instance(struct catalog *catalog, struct tracked_service *tracked,
                             const struct catalog_instance *instance, const struct catalog_instance *previous) {
    if (is_replaceable(instance)) {
        add_replaceable(catalog, tracked, instance, previous);
    } else if (instance->source != NULL) {
        instance->source->is_replaced = false;
    }
    if (!may_have_taken_over(catalog, instance, previous)) {
        return;
    }
    mark_replaced(&tracked->replaceable, instance, previous);
    if (is_restoring(catalog)) {
        note_passing_tags(catalog->saved.passed_tags, tracked->name, &instance->record);
    }
}
