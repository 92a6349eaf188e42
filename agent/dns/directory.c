#include "agent/dns/directory.h"

#include "agent/base/address_text.h"
#include "agent/dns/names.h"
#include "base/fnv.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- Entries ---- */

static uint64_t hash_key(const struct directory *directory, const char *key) {
    const uint64_t hash = fnv64_add(FNV64_INIT ^ directory->seed, key, strlen(key));
    return hash ^ hash >> 32; /* so that the bucket depends on the whole seed */
}

struct directory_entry *directory_find(const struct directory *directory, const char *key) {
    HASH_TABLE_EACH_MATCH (entry, &directory->entries, hash_key(directory, key), struct directory_entry, link) {
        if (strcmp(entry->key, key) == 0) {
            return entry;
        }
    }
    return NULL;
}

static struct directory_entry *find_or_add_entry(struct directory *directory, const char *key) {
    struct directory_entry *entry = directory_find(directory, key);
    if (entry == NULL) {
        const size_t key_size = strlen(key) + 1;
        entry = memory_zeroed(1, sizeof *entry + key_size);
        entry->key = memcpy(entry + 1, key, key_size);
        entry->listings = (struct sorted){.items = memory_zeroed(1, sizeof(void *)), .capacity = 1}; /* most need one */
        hash_table_add(&directory->entries, &entry->link, hash_key(directory, key), NULL);
    }
    return entry;
}

static void drop_selections(struct directory_entry *entry) {
    for (size_t i = 0; entry->selections != NULL && i < ENTRY_SELECTIONS; i++) {
        free(entry->selections[i]);
    }
    free(entry->selections);
    entry->selections = NULL;
}

static int order_by_rank(const void *a, const void *b) {
    const struct listing *one = a, *other = b;
    return (one->rank > other->rank) - (one->rank < other->rank);
}

static void link_listing(struct listing *listing) {
    struct directory_entry *entry = listing->entry;
    drop_selections(entry);
    sorted_insert(&entry->listings, order_by_rank, listing, listing);
    entry->live_count += !listing->names->member->is_failed;
}

static void unlink_listing(struct directory *directory, struct listing *listing, bool was_live) {
    struct directory_entry *entry = listing->entry;
    drop_selections(entry);
    sorted_remove(&entry->listings, order_by_rank, listing, listing);
    entry->live_count -= was_live;
    SELKIE_ASSERT(entry->live_count <= entry->listings.count);
    if (entry->listings.count == 0) {
        hash_table_remove(&directory->entries, &entry->link, NULL);
        free(entry->listings.items);
        free(entry);
    }
}

/* ---- Listings ---- */

/* The hash, and then its best bits. */
static uint32_t rank_of(const struct directory *directory, const struct listing *listing) {
    uint64_t hash = fnv64_add(FNV64_INIT ^ directory->seed, &listing->names->member->address, SELKIE_INET_ADDR_SIZE);
    hash = fnv64_add(hash, &listing->address, SELKIE_INET_ADDR_SIZE);
    if (listing->has_host_name) {
        hash = fnv64_add(hash, listing->instance->address, strlen(listing->instance->address));
    }
    return (uint32_t)((hash ^ hash >> 29) * UINT64_C(0xbf58476d1ce4e5b9) >> 32);
}

/* The listing is not linked into its entry yet, because the member's array may still move. */
static struct listing *add_listing(struct directory *directory, const char *key, const struct listing *like) {
    struct member_names *names = like->names;
    names->listings = memory_for_one_more(names->listings, names->count, &names->capacity, sizeof *like);
    struct listing *listing = &names->listings[names->count++];
    *listing = *like;
    listing->entry = find_or_add_entry(directory, key);
    listing->rank = rank_of(directory, listing);
    return listing;
}

static void list_names(struct directory *directory, struct member_names *names) {
    char key[DNS_NAME_SIZE], below[DNS_NAME_SIZE];
    const char *name = names->member->name;
    struct listing like = {.names = names, .address = names->member->address};
    selkie_inet_set_port(&like.address, 0);
    names_by_address(&like.address, key);
    (void)add_listing(directory, key, &like);
    if (!names->member->has_name || !names_by_name(name, key)) {
        return;
    }
    struct directory_entry *entry = add_listing(directory, key, &like)->entry;
    names->host = address_text_is_host_name(name) ? entry : NULL;
    for (const char *dot = name; (dot = strchr(dot, '.')) != NULL;) {
        names_below(key + (++dot - name), below);
        (void)add_listing(directory, below, &like);
    }
}

bool directory_describe_instance(const struct catalog_instance *instance, struct listing *listing) {
    uint8_t encoded[DNS_NAME_SIZE];
    *listing = (struct listing){.names = instance->member->names,
                                .instance = instance,
                                .address = instance->endpoint,
                                .weight = instance->record.weight,
                                .has_own_address = instance->record.host[0] != '\0'};
    if (!listing->has_own_address) {
        memcpy(listing->address.ip, instance->member->address.ip, sizeof listing->address.ip);
    }
    listing->has_host_name = listing->has_own_address && selkie_inet_is_unspecified(&listing->address);
    return !listing->has_host_name || dns_write_name(encoded, instance->address) > 0;
}

/* The name of an instance's own address resolves in every state, because a client may hold an older SRV record. */
static void list_instance(struct directory *directory, const struct catalog_instance *instance) {
    char key[DNS_NAME_SIZE];
    struct listing like;
    if (!directory_describe_instance(instance, &like)) {
        return;
    }
    if (like.has_own_address && !like.has_host_name) {
        names_by_address(&like.address, key);
        add_listing(directory, key, &like)->instance = NULL;
    }
    names_by_service(instance->record.service, key);
    (void)add_listing(directory, key, &like);
}

/* Of the instances at one address and port, the healthiest comes first. */
static int compare_by_address(const void *a, const void *b) {
    const struct listing *one = *(struct listing *const *)a, *other = *(struct listing *const *)b;
    int order = strcmp(one->entry->key, other->entry->key);
    order = order != 0 ? order : memcmp(&one->address, &other->address, SELKIE_INET_ADDR_SIZE);
    order = order != 0 ? order : (int)one->instance->health - (int)other->instance->health;
    return order != 0 ? order : other->weight - one->weight;
}

static void mark_shared_addresses(struct member_names *names) {
    struct listing **sorted = memory_resize(NULL, names->count, sizeof(struct listing *));
    size_t count = 0;
    for (size_t i = 0; i < names->count; i++) {
        struct listing *listing = &names->listings[i];
        if (listing->instance != NULL && !listing->has_host_name && listing->instance->record.port != 0) {
            sorted[count++] = listing;
        }
    }
    qsort(sorted, count, sizeof(struct listing *), compare_by_address);
    for (size_t i = 1; i < count; i++) {
        const struct listing *lower = sorted[i - 1];
        struct listing *listing = sorted[i];
        if (lower->entry == listing->entry &&
            memcmp(lower->address.ip, listing->address.ip, sizeof lower->address.ip) == 0) {
            const bool has_same_port = lower->instance->record.port == listing->instance->record.port;
            listing->shares_address = !has_same_port || lower->shares_address;
            listing->weight = has_same_port ? lower->weight : listing->weight;
        }
    }
    free(sorted);
}

/* ---- Members ---- */

/* The caller has taken over the previous listings, if the member had any. */
static void list_member(struct directory *directory, const struct catalog_member *member) {
    struct member_names *names = member->names != NULL ? member->names : memory_zeroed(1, sizeof *names);
    ((struct catalog_member *)member)->names = names;
    names->member = member;
    names->listings = NULL;
    names->count = names->capacity = 0;
    names->host = NULL;
    list_names(directory, names);
    for (size_t i = 0; i < member->instances.count; i++) {
        list_instance(directory, member->instances.items[i]);
    }
    mark_shared_addresses(names);
    /* A copy, because shrinking would leave a gap in the heap for each member. */
    struct listing *grown = names->listings;
    names->listings = memcpy(memory_resize(NULL, names->count, sizeof *grown), grown, names->count * sizeof *grown);
    names->capacity = names->count;
    free(grown);
    for (size_t i = 0; i < names->count; i++) {
        link_listing(&names->listings[i]);
    }
    directory->routable_count += !selkie_inet_is_loopback(&member->address);
}

/* `member` is as it was when it was listed. */
static void unlist_member(struct directory *directory, const struct catalog_member *member,
                          const struct member_names *names) {
    for (size_t i = 0; i < names->count; i++) {
        unlink_listing(directory, &names->listings[i], !member->is_failed);
    }
    free(names->listings);
    directory->routable_count -= !selkie_inet_is_loopback(&member->address);
}

/* The old listings are removed last, so that an entry that is still needed stays the same. */
static void on_catalog_changed(void *directory, const struct catalog_change *change) {
    if (change->before == NULL) {
        if (change->after != NULL) {
            list_member(directory, change->after);
        }
    } else if (change->after == NULL) {
        unlist_member(directory, change->before, change->before->names);
        free(change->before->names);
    } else if (change->after->version != change->before->version) {
        const struct member_names old = *(const struct member_names *)change->before->names;
        list_member(directory, change->after);
        unlist_member(directory, change->before, &old);
    }
}

void directory_init(struct directory *directory, struct catalog *catalog, uint64_t seed) {
    const struct catalog_members members = catalog_view(catalog)->members;
    *directory = (struct directory){
        .catalog = catalog, .observer = {.changed = on_catalog_changed, .context = directory}, .seed = seed};
    for (size_t i = 0; i < members.count; i++) {
        list_member(directory, members.items[i]);
    }
    catalog_observe(catalog, &directory->observer);
}

void directory_free(struct directory *directory) {
    const struct catalog_members members = catalog_view(directory->catalog)->members;
    catalog_unobserve(directory->catalog, &directory->observer);
    for (size_t i = 0; i < members.count; i++) {
        struct catalog_member *member = (struct catalog_member *)members.items[i];
        unlist_member(directory, member, member->names);
        free(member->names);
        member->names = NULL;
    }
    SELKIE_ASSERT(directory->entries.count == 0 && directory->routable_count == 0);
    hash_table_free(&directory->entries, NULL);
}

/* Elections see only member data, where the records of one address and port are one instance. */
const struct listing *directory_find_leader(const struct directory *directory, const struct selkie_inet *address,
                                            const char *service) {
    const struct catalog_member *member = catalog_find_member(directory->catalog, address);
    if (member == NULL || member->is_failed) {
        return NULL;
    }
    const struct member_names *names = member->names;
    const struct listing *found = service[0] == '\0' ? &names->listings[0] : NULL;
    for (size_t i = 0; i < names->count; i++) {
        const struct catalog_instance *instance = names->listings[i].instance;
        if (instance != NULL && instance->is_in_member_data && strcasecmp(instance->record.service, service) == 0) {
            if (found != NULL && !selkie_inet_same_address(&found->address, &names->listings[i].address)) {
                return NULL;
            }
            found = &names->listings[i];
        }
    }
    return found;
}
