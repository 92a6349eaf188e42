#include "agent/status/roles.h"

#include "base/fnv.h"
#include "cli/memory.h"

#include <ctype.h>
#include <stdlib.h>

static uint64_t hash_ignoring_case(const char *text) {
    uint64_t hash = FNV64_INIT;
    for (; *text != '\0'; text++) {
        const char lower = (char)tolower((unsigned char)*text);
        hash = fnv64_add(hash, &lower, 1);
    }
    return hash;
}

/* The member counts too, because containers on different machines can have the same address. */
static uint64_t hash_endpoint(const struct catalog_instance *instance) {
    uint64_t hash = hash_ignoring_case(instance->address);
    hash = fnv64_add(hash, &instance->member->address, SELKIE_INET_ADDR_SIZE);
    return fnv64_add(hash, &instance->record.port, sizeof instance->record.port);
}

static int compare_hashes(const void *a, const void *b) {
    const uint64_t one = *(const uint64_t *)a, other = *(const uint64_t *)b;
    return (one > other) - (one < other);
}

static void add_passing(struct roles *roles, uint64_t hash) {
    roles->passing = memory_for_one_more(roles->passing, roles->count, &roles->capacity, sizeof hash);
    roles->passing[roles->count++] = hash;
}

static bool is_passing(const struct roles *roles, uint64_t hash) {
    return roles->count > 0 && bsearch(&hash, roles->passing, roles->count, sizeof hash, compare_hashes) != NULL;
}

static void collect_passing(struct roles *roles, const struct catalog_service *service) {
    roles->service = service;
    roles->count = 0;
    for (size_t i = 0; i < service->instances.count; i++) {
        const struct catalog_instance *instance = service->instances.items[i];
        if (instance->health != INSTANCE_PASSING || instance->member->is_failed) {
            continue;
        }
        add_passing(roles, hash_endpoint(instance));
        for (size_t tag = 0; tag < instance->record.tag_count; tag++) {
            add_passing(roles, hash_ignoring_case(instance->record.tags[tag]));
        }
    }
    if (roles->count > 1) {
        qsort(roles->passing, roles->count, sizeof *roles->passing, compare_hashes);
    }
}

bool roles_is_in_other_role(struct roles *roles, const struct catalog_instance *instance) {
    const struct instance_record *record = &instance->record;
    if (instance->health != INSTANCE_FAILING || record->tag_count == 0) {
        return false;
    }
    /* Instances without a port are different processes. */
    if (record->port == 0 || !catalog_shares_endpoint(roles->catalog, instance)) {
        return false;
    }
    const struct catalog_service *service = catalog_find_service(roles->catalog, record->service);
    if (service != roles->service) {
        collect_passing(roles, service);
    }
    for (size_t i = 0; i < record->tag_count; i++) {
        if (!is_passing(roles, hash_ignoring_case(record->tags[i]))) {
            return false;
        }
    }
    return is_passing(roles, hash_endpoint(instance));
}

void roles_free(struct roles *roles) {
    free(roles->passing);
}
