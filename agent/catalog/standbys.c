/* Counts the passing instances of each service, and keeps the history of each endpoint where an instance does not pass
 * or has ceased to pass. A change visits only the instances that differ, unless it takes the last passing instance of a
 * service. In both tables, a hash is the only key. */
#include "agent/catalog/standbys.h"

#include "agent/base/lower_case.h"
#include "base/fnv.h"
#include "base/hash_table.h"
#include "base/panic.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

#define RECENT_PASS_US SELKIE_S(60) /* checks that break together fail within this time */
#define UNUSED_US SELKIE_S(15 * 60)

enum { UNUSED_MAX = 16384 };

/* It exists while it has a passing instance or a history. */
struct watched_service {
    struct hash_link link;
    size_t passing_count;
    struct list histories;
};

struct history {
    struct hash_link link;
    struct watched_service *service;
    struct list_link service_link, unused_link;
    size_t user_count;    /* the instances at the endpoint that do not pass */
    size_t failing_count; /* of those, the ones with a failing check, also if they are draining */
    uint64_t unused_since_us;
    uint64_t recently_passed_until_us;
    bool has_failed; /* since it last passed. That counts for an instance that is absent or starting */
    bool is_standby;
};

struct standbys {
    struct catalog *catalog;
    const selkie_node *node;
    struct catalog_observer observer;
    struct hash_table services, histories;
    struct list unused; /* the histories without users, oldest first */
    size_t unused_count, standby_count;
    uint64_t now_us; /* of the change that is being applied */
};

/* ---- Services and histories ---- */

static uint64_t hash_service(const struct catalog_instance *instance) {
    return lower_case_hash(FNV64_INIT, instance->record.service);
}

static struct watched_service *find_or_add_service(struct standbys *standbys, const struct catalog_instance *instance) {
    const uint64_t hash = hash_service(instance);
    struct watched_service *service =
        CONTAINER_OF(hash_table_find(&standbys->services, hash), struct watched_service, link);
    if (service == NULL) {
        service = memory_zeroed(1, sizeof *service);
        hash_table_add(&standbys->services, &service->link, hash, NULL);
    }
    return service;
}

static void drop_service_if_unused(struct standbys *standbys, struct watched_service *service) {
    if (service->passing_count == 0 && list_is_empty(&service->histories)) {
        hash_table_remove(&standbys->services, &service->link, NULL);
        free(service);
    }
}

/* The member's IP address tells instances on loopback apart. Its port can change when it restarts. */
static uint64_t hash_endpoint(const struct catalog_member *member, const struct catalog_instance *instance) {
    uint64_t hash = fnv64_add(hash_service(instance), member->address.ip, sizeof member->address.ip);
    hash = fnv64_add(hash, &instance->record.port, sizeof instance->record.port);
    return fnv64_add(hash, instance->address, strlen(instance->address));
}

static struct history *find_history(const struct standbys *standbys, uint64_t hash) {
    return CONTAINER_OF(hash_table_find(&standbys->histories, hash), struct history, link);
}

static void set_is_standby(struct standbys *standbys, struct history *history, bool is_standby) {
    if (history->is_standby != is_standby) {
        history->is_standby = is_standby;
        standbys->standby_count = is_standby ? standbys->standby_count + 1 : standbys->standby_count - 1;
    }
}

static void remove_from_unused(struct standbys *standbys, struct history *history) {
    list_remove(&standbys->unused, &history->unused_link);
    standbys->unused_count--;
}

/* Finds or creates the history, and adds a user. */
static struct history *acquire_history(struct standbys *standbys, const struct catalog_member *member,
                                       const struct catalog_instance *instance) {
    const uint64_t hash = hash_endpoint(member, instance);
    struct history *history = find_history(standbys, hash);
    if (history == NULL) {
        history = memory_zeroed(1, sizeof *history);
        hash_table_add(&standbys->histories, &history->link, hash, NULL);
        history->service = find_or_add_service(standbys, instance);
        list_append(&history->service->histories, &history->service_link);
    } else if (history->user_count == 0) {
        remove_from_unused(standbys, history);
    }
    history->user_count++;
    return history;
}

static void release_history(struct standbys *standbys, struct history *history) {
    SELKIE_ASSERT(history != NULL && history->user_count > 0);
    history->user_count--;
    if (history->user_count == 0) {
        history->unused_since_us = standbys->now_us;
        list_append(&standbys->unused, &history->unused_link);
        standbys->unused_count++;
    }
}

static void drop_old_histories(struct standbys *standbys) {
    LIST_EACH_SAFE (history, &standbys->unused, struct history, unused_link) {
        if (standbys->unused_count <= UNUSED_MAX && standbys->now_us - history->unused_since_us < UNUSED_US) {
            return;
        }
        set_is_standby(standbys, history, false);
        remove_from_unused(standbys, history);
        hash_table_remove(&standbys->histories, &history->link, NULL);
        list_remove(&history->service->histories, &history->service_link);
        drop_service_if_unused(standbys, history->service);
        free(history);
    }
}

/* ---- Changes ---- */

static bool is_passing(const struct catalog_member *member, const struct catalog_instance *instance) {
    return instance->health == INSTANCE_PASSING && !member->is_failed;
}

static void mark_standbys(struct standbys *standbys, struct watched_service *service) {
    LIST_EACH (history, &service->histories, struct history, service_link) {
        if (history->failing_count == 0 && !history->has_failed) {
            continue;
        }
        if (standbys->now_us >= history->recently_passed_until_us) {
            set_is_standby(standbys, history, true);
        }
    }
}

static void add_instance(struct standbys *standbys, const struct catalog_member *member,
                         const struct catalog_instance *instance) {
    if (!is_passing(member, instance)) {
        struct history *history = acquire_history(standbys, member, instance);
        if (instance->status == STATUS_CRITICAL) {
            history->failing_count++;
        }
        return;
    }
    struct history *history = find_history(standbys, hash_endpoint(member, instance));
    if (history != NULL) {
        set_is_standby(standbys, history, false);
    }
    find_or_add_service(standbys, instance)->passing_count++;
}

static void remove_not_passing(struct standbys *standbys, const struct catalog_member *member,
                               const struct catalog_instance *instance) {
    struct history *history = find_history(standbys, hash_endpoint(member, instance));
    release_history(standbys, history);
    if (instance->status == STATUS_CRITICAL) {
        SELKIE_ASSERT(history->failing_count > 0);
        history->failing_count--;
        history->has_failed = true;
    }
}

static void remove_passing(struct standbys *standbys, const struct catalog_member *member,
                           const struct catalog_instance *instance) {
    struct history *history = acquire_history(standbys, member, instance);
    history->recently_passed_until_us = standbys->now_us + RECENT_PASS_US;
    release_history(standbys, history);
    history->has_failed = false;

    struct watched_service *service = history->service;
    SELKIE_ASSERT(service->passing_count > 0);
    service->passing_count--;
    if (service->passing_count == 0) {
        mark_standbys(standbys, service);
    }
}

/* Returns the instances of `member` that `other` lacks, or that count differently there. The caller frees `items`. */
static struct catalog_instances find_differences(const struct catalog_member *member,
                                                 const struct catalog_member *other) {
    const struct catalog_instances none = {0};
    if (member == NULL) {
        return none;
    }
    const bool counts_alike = other != NULL && other->is_failed == member->is_failed &&
                              selkie_inet_same_address(&other->address, &member->address);
    return catalog_instances_without(member->instances, counts_alike ? other->instances : none);
}

/* Adding comes first, so that a passing instance that is only replaced is no loss. Passing instances are removed last,
 * so that a loss finds all histories up to date. */
static void on_changed(void *context, const struct catalog_change *change) {
    struct standbys *standbys = context;
    const struct catalog_instances added = find_differences(change->after, change->before);
    const struct catalog_instances removed = find_differences(change->before, change->after);
    standbys->now_us = selkie_node_now(standbys->node);
    drop_old_histories(standbys);
    for (size_t i = 0; i < added.count; i++) {
        add_instance(standbys, change->after, added.items[i]);
    }
    for (size_t i = 0; i < removed.count; i++) {
        if (!is_passing(change->before, removed.items[i])) {
            remove_not_passing(standbys, change->before, removed.items[i]);
        }
    }
    for (size_t i = 0; i < removed.count; i++) {
        if (is_passing(change->before, removed.items[i])) {
            remove_passing(standbys, change->before, removed.items[i]);
        }
    }
    free((void *)added.items);
    free((void *)removed.items);
}

/* ---- Life cycle, and reading ---- */

struct standbys *standbys_new(struct catalog *catalog, const selkie_node *node) {
    struct standbys *standbys = memory_zeroed(1, sizeof *standbys);
    standbys->catalog = catalog;
    standbys->node = node;
    standbys->observer = (struct catalog_observer){.changed = on_changed, .context = standbys};
    const struct catalog_members members = catalog_view(catalog)->members;
    for (size_t i = 0; i < members.count; i++) {
        on_changed(standbys, &(struct catalog_change){.after = members.items[i]});
    }
    catalog_observe(catalog, &standbys->observer);
    return standbys;
}

/* Each item begins with its link. */
static void free_table(struct hash_table *table) {
    for (struct hash_link *link = hash_table_next(table, NULL), *next; link != NULL; link = next) {
        next = hash_table_next(table, link);
        free(link);
    }
    hash_table_free(table, NULL);
}

void standbys_free(struct standbys *standbys) {
    catalog_unobserve(standbys->catalog, &standbys->observer);
    free_table(&standbys->services);
    free_table(&standbys->histories);
    free(standbys);
}

bool standbys_include(const struct standbys *standbys, const struct catalog_instance *instance) {
    if (standbys == NULL || standbys->standby_count == 0 || instance->health == INSTANCE_PASSING) {
        return false;
    }
    const struct history *history = find_history(standbys, hash_endpoint(instance->member, instance));
    return history != NULL && history->is_standby;
}
