/* Decides which passing instances of degraded (impaired or unresponsive) members are left out of rotation. Such an
 * instance is called a degraded instance.
 *
 * An instance belongs to several groups: its service, and for each of its tags, the instances of the service with that
 * tag. A degraded instance is left out if each of its groups has at least as many replacements as degraded instances.
 * So no group shrinks by more than half, and a service whose machines are all degraded does not change.
 *
 * Only the counts of the groups are stored. Whether an instance is left out is computed from them when a reader asks,
 * so a change never visits the instances of other members. */
#include "agent/base/lower_case.h"
#include "agent/catalog/state.h"
#include "base/fnv.h"

#include <stdlib.h>

/* The counts for one tag of one service. The hash of both is its only key. It is freed when both counts are 0. */
struct tag_group {
    struct hash_link link;
    size_t degraded_count, replacement_count;
    uint64_t visit; /* catalog.tag_visit of the instance that was counted last */
};

bool catalog_is_degraded(const struct catalog_member *member) {
    return member->is_impaired || member->is_unresponsive;
}

static bool is_degraded(const struct catalog_instance *instance) {
    return instance->health == INSTANCE_PASSING && catalog_is_degraded(instance->member);
}

/* Returns true if the instance can take over the load of a degraded one. */
static bool is_replacement(const struct catalog_instance *instance) {
    const struct catalog_member *member = instance->member;
    if (instance->health != INSTANCE_PASSING) {
        return false;
    }
    if (instance->is_incomplete) {
        return false; /* some readers do not show it */
    }
    /* A suspect member may have crashed. */
    return !member->is_impaired && !member->is_suspect && !member->is_failed;
}

static uint64_t hash_tag(const struct tracked_service *tracked, const char *tag) {
    const uint64_t hash = fnv64_add(FNV64_INIT, tracked->name, strlen(tracked->name) + 1);
    return lower_case_hash(hash, tag);
}

static struct tag_group *find_group(const struct catalog *catalog, uint64_t hash) {
    return CONTAINER_OF(hash_table_find(&catalog->tag_groups, hash), struct tag_group, link);
}

/* Adds the instance to the counts of the tag group with this hash (`sign` is 1), or removes it (-1). A group exists
 * only while it counts an instance. An instance that has the same tag twice must count once. So the caller gives each
 * instance a new number, `tag_visit`, and the group remembers the number of the instance that it counted last. */
static void count_in_tag(struct catalog *catalog, uint64_t hash, const struct catalog_instance *instance, int sign) {
    struct tag_group *group = find_group(catalog, hash);
    if (group == NULL && sign > 0) {
        group = memory_zeroed(1, sizeof *group);
        hash_table_add(&catalog->tag_groups, &group->link, hash, NULL);
    }
    if (group == NULL || group->visit == catalog->tag_visit) {
        return; /* a repeated tag: its first occurrence was counted, and may have freed the group */
    }
    group->visit = catalog->tag_visit;
    count_if(&group->degraded_count, sign, is_degraded(instance));
    count_if(&group->replacement_count, sign, is_replacement(instance));
    if (group->degraded_count + group->replacement_count == 0) {
        hash_table_remove(&catalog->tag_groups, &group->link, NULL);
        free(group);
    }
}

/* Adds a degraded instance or a replacement to the counts of its service and its tags (`sign` is 1), or removes it
 * (-1). */
void degraded_count_instance(struct catalog *catalog, struct tracked_service *tracked,
                             const struct catalog_instance *instance, int sign) {
    if (!is_degraded(instance) && !is_replacement(instance)) {
        return;
    }
    SELKIE_ASSERT(is_degraded(instance) != is_replacement(instance)); /* or it would replace itself */
    count_if(&tracked->service.degraded_count, sign, is_degraded(instance));
    count_if(&tracked->replacement_count, sign, is_replacement(instance));
    catalog->tag_visit++; /* lets count_in_tag recognize a tag that this instance repeats */
    for (size_t i = 0; i < instance->record.tag_count; i++) {
        count_in_tag(catalog, hash_tag(tracked, instance->record.tags[i]), instance, sign);
    }
    /* When a member becomes suspect, no other code changes the version of its services. But its instances stop being
     * replacements, which can bring a degraded instance back into rotation, and readers must learn of that. */
    if (tracked->service.degraded_count > 0) {
        tracked->service.version = next_version(catalog);
    }
}

bool degraded_is_left_out(const struct catalog *catalog, const struct tracked_service *tracked,
                          const struct catalog_instance *instance) {
    if (!is_degraded(instance)) {
        return false;
    }
    if (tracked->service.degraded_count > tracked->replacement_count) {
        return false; /* the service needs the instance */
    }
    for (size_t i = 0; i < instance->record.tag_count; i++) {
        const struct tag_group *group = find_group(catalog, hash_tag(tracked, instance->record.tags[i]));
        if (group == NULL || group->degraded_count > group->replacement_count) {
            return false; /* this tag needs the instance */
        }
    }
    return true;
}

/* Returns true if a reader that sees only the instances that its filter `selects` can leave out degraded instances. The
 * selection is treated like one more group: it must have at least as many replacements as instances that would be left
 * out. */
bool catalog_can_leave_out(const struct catalog *catalog, const struct catalog_service *service,
                           catalog_selector *selects, const void *context) {
    const struct tracked_service *tracked = (const struct tracked_service *)service;
    size_t left_out_count = 0, replacement_count = 0;
    for (size_t i = 0; i < service->instances.count; i++) {
        const struct catalog_instance *instance = service->instances.items[i];
        if (replacement_count >= service->degraded_count) {
            break; /* enough for all degraded instances, so a large service is rarely read to its end */
        }
        if (is_replacement(instance) && selects(context, instance)) {
            replacement_count++;
            continue;
        }
        const bool is_candidate = is_degraded(instance) && selects(context, instance);
        if (is_candidate && degraded_is_left_out(catalog, tracked, instance)) {
            left_out_count++;
        }
    }
    return left_out_count <= replacement_count;
}

void degraded_free(struct catalog *catalog) {
    for (struct hash_link *link = hash_table_next(&catalog->tag_groups, NULL), *next; link != NULL; link = next) {
        next = hash_table_next(&catalog->tag_groups, link);
        free(CONTAINER_OF(link, struct tag_group, link));
    }
    hash_table_free(&catalog->tag_groups, NULL);
}
