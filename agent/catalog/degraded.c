/* Which instances of impaired members are left out; here, unresponsive members count as impaired too. A service is a
 * group of instances, and so are those of its instances that share a tag.
 *
 * An impaired instance is left out if in each of its groups at least as many others can take the
 * load. So no group shrinks by more than half, and a service whose machines are all impaired does not change.
 *
 * Only the groups are counted. The verdict on an instance follows from them when it is read, so a change never visits
 * the instances of other members. */
#include "agent/catalog/state.h"
#include "base/fnv.h"

#include <ctype.h>
#include <stdlib.h>

/* It exists while it counts an instance. Its hash stands for its service and its tag. */
struct tag_group {
    struct hash_link link;
    size_t degraded_count, replacement_count;
    uint64_t visit; /* an instance can have a tag twice */
};

bool catalog_is_degraded(const struct catalog_member *member) {
    return member->is_impaired || member->is_unresponsive;
}

static bool is_degraded(const struct catalog_instance *instance) {
    return instance->health == INSTANCE_PASSING && catalog_is_degraded(instance->member);
}

/* A suspect member may have crashed, and some readers do not show an instance whose record is missing. */
static bool is_replacement(const struct catalog_instance *instance) {
    const struct catalog_member *member = instance->member;
    return instance->health == INSTANCE_PASSING && !instance->is_incomplete && !member->is_impaired &&
           !member->is_suspect && !member->is_failed;
}

static uint64_t hash_tag(const struct service_entry *entry, const char *tag) {
    uint64_t hash = fnv64_add(FNV64_INIT, entry->name, strlen(entry->name) + 1);
    for (; *tag != '\0'; tag++) {
        const char lower = (char)tolower((unsigned char)*tag);
        hash = fnv64_add(hash, &lower, 1);
    }
    return hash;
}

static struct tag_group *find_group(const struct catalog *catalog, uint64_t hash) {
    return CONTAINER_OF(hash_table_find(&catalog->tag_groups, hash), struct tag_group, link);
}

static void count_in_tag(struct catalog *catalog, uint64_t hash, const struct catalog_instance *instance, int sign) {
    struct tag_group *group = find_group(catalog, hash);
    if (group == NULL && sign > 0) {
        group = memory_zeroed(1, sizeof *group);
        hash_table_add(&catalog->tag_groups, &group->link, hash, NULL);
    }
    if (group == NULL || group->visit == catalog->tag_visit) {
        return;
    }
    group->visit = catalog->tag_visit;
    count_if(&group->degraded_count, sign, is_degraded(instance));
    count_if(&group->replacement_count, sign, is_replacement(instance));
    if (group->degraded_count + group->replacement_count == 0) {
        hash_table_remove(&catalog->tag_groups, &group->link, NULL);
        free(group);
    }
}

void degraded_count_instance(struct catalog *catalog, struct service_entry *entry,
                             const struct catalog_instance *instance, int sign) {
    if (!is_degraded(instance) && !is_replacement(instance)) {
        return;
    }
    count_if(&entry->service.degraded_count, sign, is_degraded(instance));
    count_if(&entry->replacement_count, sign, is_replacement(instance));
    catalog->tag_visit++;
    for (size_t i = 0; i < instance->record.tag_count; i++) {
        count_in_tag(catalog, hash_tag(entry, instance->record.tags[i]), instance, sign);
    }
    if (entry->service.degraded_count > 0) { /* a suspicion changes no version otherwise */
        entry->service.version = next_version(catalog);
    }
}

bool degraded_is_left_out(const struct catalog *catalog, const struct service_entry *entry,
                          const struct catalog_instance *instance) {
    bool is_left_out = is_degraded(instance) && entry->service.degraded_count <= entry->replacement_count;
    for (size_t i = 0; i < instance->record.tag_count && is_left_out; i++) {
        const struct tag_group *group = find_group(catalog, hash_tag(entry, instance->record.tags[i]));
        is_left_out = group != NULL && group->degraded_count <= group->replacement_count;
    }
    return is_left_out;
}

/* It stops early, so in a large service it visits few instances, unless few are selected. */
bool catalog_can_leave_out(const struct catalog *catalog, const struct catalog_service *service,
                           catalog_selector *selects, const void *context) {
    size_t left_out_count = 0, replacement_count = 0;
    for (size_t i = 0; i < service->instances.count && replacement_count < service->degraded_count; i++) {
        const struct catalog_instance *instance = service->instances.items[i];
        if ((is_replacement(instance) || is_degraded(instance)) && selects(context, instance)) {
            replacement_count += is_replacement(instance);
            left_out_count += degraded_is_left_out(catalog, (const struct service_entry *)service, instance);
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
