#include "agent/dns/directory.h"

#include "agent/dns/names.h"
#include "base/fnv.h"
#include "base/panic.h"
#include "cli/memory.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

/* ---- Trees ---- */

static int compare_entries(const void *a, const void *b) {
    return strcmp(((const struct directory_entry *)a)->key, ((const struct directory_entry *)b)->key);
}

static int compare_members(const void *a, const void *b) {
    return memcmp(a, b, SELKIE_INET_ADDR_SIZE); /* the address comes first */
}

typedef int comparison(const void *a, const void *b);

static void *tree_find(void *const *tree, const void *like, comparison *compare) {
    void *const *node = tfind(like, tree, compare);
    return node != NULL ? *node : NULL;
}

static void tree_add(void **tree, void *item, comparison *compare) {
    if (tsearch(item, tree, compare) == NULL) {
        memory_exhausted();
    }
}

/* ---- Entries ---- */

struct directory_entry *directory_find(const struct directory *directory, const char *key) {
    const struct directory_entry like = {.key = (char *)key};
    return tree_find(&directory->entries, &like, compare_entries);
}

static struct directory_entry *find_or_add_entry(struct directory *directory, const char *key) {
    struct directory_entry *entry = directory_find(directory, key);
    if (entry == NULL) {
        entry = memory_zeroed(1, sizeof *entry);
        entry->key = memory_copy(key);
        tree_add(&directory->entries, entry, compare_entries);
    }
    return entry;
}

static void free_entry(struct directory_entry *entry) {
    for (size_t i = 0; entry->selections != NULL && i < ENTRY_SELECTIONS; i++) {
        free(entry->selections[i]);
    }
    free(entry->selections);
    free(entry->key);
    free(entry->listings);
    free(entry);
}

static void link_listing(struct directory *directory, struct listing *listing) {
    directory->version++;
    struct directory_entry *entry = listing->entry;
    entry->listings = memory_for_one_more(entry->listings, entry->count, &entry->capacity, sizeof(struct listing *));
    listing->index = entry->count++;
    entry->listings[listing->index] = listing;
}

static void unlink_listing(struct directory *directory, const struct listing *listing) {
    struct directory_entry *entry = listing->entry;
    SELKIE_ASSERT(entry->listings[listing->index] == listing);
    directory->version++;
    struct listing *last = entry->listings[--entry->count];
    last->index = listing->index;
    entry->listings[last->index] = last;
    if (entry->count == 0) {
        (void)tdelete(entry, &directory->entries, compare_entries);
        free_entry(entry);
    }
}

/* ---- Listings ---- */

/* The hash, and then its best bits. */
static uint32_t rank_of(const struct directory *directory, const struct listing *listing) {
    uint64_t hash = fnv64_add(FNV64_INIT ^ directory->seed, &listing->member->address, SELKIE_INET_ADDR_SIZE);
    hash = fnv64_add(hash, &listing->address, SELKIE_INET_ADDR_SIZE);
    return (uint32_t)((hash ^ hash >> 29) * UINT64_C(0xbf58476d1ce4e5b9) >> 32);
}

/* The listing is not linked into its entry yet, because the member's array may still move. */
static struct listing *add_listing(struct directory *directory, const char *key, const struct listing *like) {
    struct directory_member *member = like->member;
    member->listings = memory_for_one_more(member->listings, member->count, &member->capacity, sizeof *like);
    struct listing *listing = &member->listings[member->count++];
    *listing = *like;
    listing->entry = find_or_add_entry(directory, key);
    listing->rank = rank_of(directory, listing);
    return listing;
}

static void list_names(struct directory *directory, struct directory_member *member, const char *name) {
    char key[DNS_NAME_SIZE], below[DNS_NAME_SIZE];
    struct listing like = {.member = member, .address = member->address};
    selkie_inet_set_port(&like.address, 0);
    names_by_address(&member->address, key);
    (void)add_listing(directory, key, &like);
    names_reversed(&member->address, key);
    (void)add_listing(directory, key, &like);
    if (!names_by_name(name, key)) {
        return;
    }
    struct directory_entry *entry = add_listing(directory, key, &like)->entry;
    member->host = names_is_host(name) ? entry : NULL;
    for (const char *dot = name; (dot = strchr(dot, '.')) != NULL;) {
        names_below(key + (++dot - name), below);
        (void)add_listing(directory, below, &like);
    }
}

static enum listing_state state_of(const struct selkie_node_instance *instance) {
    if (instance->state == SELKIE_SERVICE_DRAINING) {
        return LISTING_DRAINING;
    }
    if (instance->state == SELKIE_SERVICE_PASSING) {
        return LISTING_PASSING;
    }
    return instance->health == SELKIE_HEALTH_UNCHECKED ? LISTING_UNCHECKED : LISTING_FAILING;
}

static int compare_by_address(const void *a, const void *b) {
    const struct listing *one = *(struct listing *const *)a, *other = *(struct listing *const *)b;
    int order = strcmp(one->entry->key, other->entry->key);
    order = order != 0 ? order : memcmp(one->address.ip, other->address.ip, sizeof one->address.ip);
    return order != 0 ? order : selkie_inet_port(&one->address) - selkie_inet_port(&other->address);
}

static void mark_shared_addresses(struct directory_member *member) {
    struct listing **sorted = memory_resize(NULL, member->count, sizeof(struct listing *));
    size_t count = 0;
    for (size_t i = 0; i < member->count; i++) {
        if (member->listings[i].is_instance) {
            sorted[count++] = &member->listings[i];
        }
    }
    qsort(sorted, count, sizeof(struct listing *), compare_by_address);
    for (size_t i = 1; i < count; i++) {
        const struct listing *lower = sorted[i - 1];
        sorted[i]->shares_address = lower->entry == sorted[i]->entry &&
                                    memcmp(lower->address.ip, sorted[i]->address.ip, sizeof lower->address.ip) == 0;
    }
    free(sorted);
}

struct listing_target {
    struct directory *directory;
    struct directory_member *member;
};

/* The name of an instance's own address resolves in every state, because a client may hold an older SRV record. */
static void list_instance(void *context, const struct selkie_node_instance *instance) {
    struct directory *directory = ((struct listing_target *)context)->directory;
    struct directory_member *member = ((struct listing_target *)context)->member;
    char key[DNS_NAME_SIZE];
    struct listing like = {
        .member = member, .address = instance->address, .has_own_address = instance->has_own_address};
    if (instance->has_own_address) {
        names_by_address(&instance->address, key);
        (void)add_listing(directory, key, &like);
    }
    like.is_instance = true;
    like.state = state_of(instance);
    like.weight = instance->weight;
    like.is_strict = instance->is_strict;
    like.tags = instance->tags[0] != '\0' ? memory_copy(instance->tags) : NULL;
    names_by_service(instance->service, key);
    (void)add_listing(directory, key, &like);
}

static void free_listings(struct directory *directory, struct listing *listings, size_t count) {
    for (size_t i = 0; i < count; i++) {
        unlink_listing(directory, &listings[i]);
        free(listings[i].tags);
    }
    free(listings);
}

/* The old listings are removed last, so that an entry that is still needed stays the same. */
static void replace_listings(struct directory *directory, struct directory_member *member,
                             const struct selkie_node_member *source) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    struct listing_target target = {directory, member};
    struct listing *old_listings = member->listings;
    size_t old_count = member->count;
    member->listings = NULL;
    member->count = member->capacity = 0;
    member->host = NULL;
    list_names(directory, member, source->name);
    while (selkie_node_next_instance(source, &cursor, &instance)) {
        list_instance(&target, &instance);
    }
    if (directory->list_overflow != NULL) {
        directory->list_overflow(directory->overflow_context, source, list_instance, &target);
    }
    mark_shared_addresses(member);
    member->listings = memory_resize(member->listings, member->count, sizeof *member->listings);
    member->capacity = member->count;
    for (size_t i = 0; i < member->count; i++) {
        link_listing(directory, &member->listings[i]);
    }
    free_listings(directory, old_listings, old_count);
}

const struct listing *directory_find_listing(const struct directory *directory, const struct selkie_inet *address,
                                             const char *service) {
    char key[DNS_NAME_SIZE];
    const struct directory_member *member = tree_find(&directory->members, address, compare_members);
    if (member == NULL || member->status == SELKIE_MEMBER_FAILED) {
        return NULL;
    }
    if (service[0] == '\0') {
        return &member->listings[0];
    }
    names_by_service(service, key);
    const struct directory_entry *entry = directory_find(directory, key);
    const struct listing *found = NULL;
    size_t count = 0;
    for (size_t i = 0; i < member->count; i++) {
        if (member->listings[i].entry == entry) {
            found = &member->listings[i];
            count++;
        }
    }
    return count == 1 ? found : NULL;
}

/* ---- Suspect and failed members ---- */

static void set_status(struct directory *directory, struct directory_member *member, enum selkie_member_status status) {
    if (status == member->status) {
        return;
    }
    if (member->status == SELKIE_MEMBER_FAILED) {
        list_remove(&directory->failed, &member->failed_link);
    } else if (status == SELKIE_MEMBER_FAILED) {
        member->failed_at_ms = directory->now_ms;
        list_append(&directory->failed, &member->failed_link);
    }
    directory->silent_count -= member->status != SELKIE_MEMBER_ALIVE;
    directory->silent_count += status != SELKIE_MEMBER_ALIVE;
    directory->version++;
    member->status = status;
}

/* An agent that is cut off notices it one member at a time, so no larger number or share of the cluster would do. */
bool directory_suspects_partition(const struct directory *directory) {
    return directory->silent_count >= 2;
}

/* ---- Members ---- */

static size_t size_of_tags(const char *tags) {
    const char *end = tags;
    while (*end != '\0') {
        end += strlen(end) + 1;
    }
    return (size_t)(end - tags) + 1;
}

/* Keeps a copy of the member's name, tags and services. Returns false if they are the same as before. */
static bool update_source(struct directory_member *member, const struct selkie_node_member *source) {
    size_t name_size = strlen(source->name) + 1, tags_size = size_of_tags(source->tags);
    size_t services_size = selkie_node_services_size(source), size = name_size + tags_size + services_size;
    char *copy = memory_resize(NULL, size, 1);
    memcpy(copy, source->name, name_size);
    memcpy(copy + name_size, source->tags, tags_size);
    if (services_size > 0) {
        memcpy(copy + name_size + tags_size, source->services, services_size);
    }
    bool has_changed = member->source == NULL || size != member->source_size || memcmp(copy, member->source, size) != 0;
    free(member->source);
    member->source = copy;
    member->source_size = size;
    return has_changed;
}

static struct directory_member *add_member(struct directory *directory, const struct selkie_inet *address) {
    struct directory_member *member = memory_zeroed(1, sizeof *member);
    member->address = *address;
    member->status = SELKIE_MEMBER_ALIVE;
    tree_add(&directory->members, member, compare_members);
    directory->routable_count += !selkie_inet_is_loopback(address);
    return member;
}

static void remove_member(struct directory *directory, struct directory_member *member) {
    if (list_contains(&directory->outdated, &member->outdated_link)) {
        list_remove(&directory->outdated, &member->outdated_link);
    }
    set_status(directory, member, SELKIE_MEMBER_ALIVE);
    directory->routable_count -= !selkie_inet_is_loopback(&member->address);
    free_listings(directory, member->listings, member->count);
    (void)tdelete(member, &directory->members, compare_members);
    free(member->source);
    free(member);
}

bool directory_get_member(const struct directory *directory, const struct selkie_inet *address,
                          struct selkie_node_member *member) {
    return directory->find(directory->context, address, member) &&
           (member->status == SELKIE_MEMBER_ALIVE || member->status == SELKIE_MEMBER_SUSPECT);
}

bool directory_follow(struct directory *directory, const struct selkie_inet *address) {
    struct directory_member *member = tree_find(&directory->members, address, compare_members);
    struct selkie_node_member source;
    if (!directory->find(directory->context, address, &source) || source.status == SELKIE_MEMBER_LEFT) {
        if (member != NULL) {
            remove_member(directory, member);
        }
        return false;
    }
    if (source.status == SELKIE_MEMBER_FAILED) {
        if (member != NULL) { /* otherwise it has expired, or failed before this agent knew it */
            set_status(directory, member, SELKIE_MEMBER_FAILED);
        }
        return false;
    }
    bool is_new = member == NULL || member->status == SELKIE_MEMBER_FAILED;
    member = member != NULL ? member : add_member(directory, address);
    set_status(directory, member, source.status);
    member->is_self = source.is_self;
    if (update_source(member, &source)) {
        replace_listings(directory, member, &source);
    }
    return is_new;
}

void directory_follow_failed(struct directory *directory) {
    LIST_EACH_SAFE (member, &directory->failed, struct directory_member, failed_link) {
        const struct selkie_inet address = member->address;
        (void)directory_follow(directory, &address);
    }
}

void directory_mark_outdated(struct directory *directory, const struct selkie_inet *address) {
    struct directory_member *member = tree_find(&directory->members, address, compare_members);
    if (member != NULL && !list_contains(&directory->outdated, &member->outdated_link)) {
        list_append(&directory->outdated, &member->outdated_link);
    }
}

/* A failed member is listed anew when it returns. */
void directory_follow_outdated(struct directory *directory) {
    for (struct directory_member *member;
         (member = LIST_POP(&directory->outdated, struct directory_member, outdated_link)) != NULL;) {
        const struct selkie_inet address = member->address;
        member->source_size = 0;
        (void)directory_follow(directory, &address);
    }
}

void directory_expire(struct directory *directory, uint64_t now_ms, uint64_t keep_ms) {
    directory->now_ms = now_ms;
    LIST_EACH_SAFE (member, &directory->failed, struct directory_member, failed_link) {
        if (now_ms - member->failed_at_ms < keep_ms) {
            break;
        }
        remove_member(directory, member);
    }
}

void directory_clear(struct directory *directory) {
    while (directory->members != NULL) {
        remove_member(directory, *(struct directory_member **)directory->members);
    }
}
