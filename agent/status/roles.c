#include "agent/status/roles.h"

#include "agent/base/lower_case.h"
#include "base/fnv.h"
#include "cli/memory.h"

#include <stdlib.h>

/* The sorted hashes of the endpoints and tags of a service's passing instances. */
struct passing_set {
    uint64_t *hashes;
    size_t count, capacity;
    uint64_t version; /* of the service */
};

/* The member counts too, because containers on different machines can have the same address. */
static uint64_t hash_endpoint(const struct catalog_instance *instance) {
    uint64_t hash = lower_case_hash(FNV64_INIT, instance->address);
    hash = fnv64_add(hash, &instance->member->address, SELKIE_INET_ADDR_SIZE);
    return fnv64_add(hash, &instance->record.port, sizeof instance->record.port);
}

static int compare_hashes(const void *a, const void *b) {
    const uint64_t one = *(const uint64_t *)a, other = *(const uint64_t *)b;
    return (one > other) - (one < other);
}

static void add_passing(struct passing_set *set, uint64_t hash) {
    set->hashes = memory_for_one_more(set->hashes, set->count, &set->capacity, sizeof hash);
    set->hashes[set->count++] = hash;
}

static bool is_passing(const struct passing_set *set, uint64_t hash) {
    return set->count > 0 && bsearch(&hash, set->hashes, set->count, sizeof hash, compare_hashes) != NULL;
}

static void collect_passing(struct passing_set *set, const struct catalog_service *service) {
    set->version = service->version;
    set->count = 0;
    for (size_t i = 0; i < service->instances.count; i++) {
        const struct catalog_instance *instance = service->instances.items[i];
        if (instance->health != INSTANCE_PASSING || instance->member->is_failed) {
            continue;
        }
        add_passing(set, hash_endpoint(instance));
        for (size_t tag = 0; tag < instance->record.tag_count; tag++) {
            add_passing(set, lower_case_hash(FNV64_INIT, instance->record.tags[tag]));
        }
    }
    if (set->count > 1) {
        qsort(set->hashes, set->count, sizeof *set->hashes, compare_hashes);
    }
}

/* A list of members alternates between services, so with a single set it would take quadratic time. */
static const struct passing_set *find_passing(struct roles *roles, const char *name) {
    const struct catalog_service *service = catalog_find_service(roles->catalog, name);
    if (roles->indexes == NULL) {
        roles->indexes = json_object();
    }
    if (json_object_get(roles->indexes, service->name) == NULL) {
        (void)json_object_set_new_nocheck(roles->indexes, service->name, json_count(roles->count));
        roles->sets = memory_for_one_more(roles->sets, roles->count, &roles->capacity, sizeof *roles->sets);
        roles->sets[roles->count++] = (struct passing_set){0};
    }
    struct passing_set *set = &roles->sets[json_count_of(roles->indexes, service->name)];
    if (set->version != service->version) {
        collect_passing(set, service);
    }
    return set;
}

/* Returns true for a failing instance with tags whose server passes under another ID. */
static bool is_unused_role(struct roles *roles, const struct catalog_instance *instance) {
    const struct instance_record *record = &instance->record;
    if (instance->health != INSTANCE_FAILING || record->tag_count == 0) {
        return false;
    }
    /* Instances without a port are different processes. */
    if (record->port == 0 || !catalog_shares_endpoint(roles->catalog, instance)) {
        return false;
    }
    return is_passing(find_passing(roles, record->service), hash_endpoint(instance));
}

/* Returns the first of the instance's tags under which nothing passes, or NULL. */
static const char *find_missing_tag(struct roles *roles, const struct instance_record *record) {
    const struct passing_set *set = find_passing(roles, record->service);
    for (size_t i = 0; i < record->tag_count; i++) {
        if (!is_passing(set, lower_case_hash(FNV64_INIT, record->tags[i]))) {
            return record->tags[i];
        }
    }
    return NULL;
}

bool roles_is_in_other_role(struct roles *roles, const struct catalog_instance *instance) {
    return is_unused_role(roles, instance) && find_missing_tag(roles, &instance->record) == NULL;
}

const char *roles_missing_tag(struct roles *roles, const struct catalog_instance *instance) {
    return is_unused_role(roles, instance) ? find_missing_tag(roles, &instance->record) : NULL;
}

void roles_describe(struct roles *roles, const struct catalog_instance *instance, json_t *object) {
    if (roles_is_in_other_role(roles, instance)) {
        json_put(object, "in_other_role", json_true());
    }
}

void roles_free(struct roles *roles) {
    for (size_t i = 0; i < roles->count; i++) {
        free(roles->sets[i].hashes);
    }
    free(roles->sets);
    json_decref(roles->indexes);
}
