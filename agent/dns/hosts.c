#include "agent/dns/hosts.h"

#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum {
    NEAR_US = 2000, /* members with a shorter round-trip time share the load, also if one machine is busy */
    NEXT_TIMES = 4, /* and so do those between 2 and 8 ms, 8 and 32 ms, and so on */
    DISTANCES = 8,
    DISTANCE_MS = 10000,     /* how long a distance is cached */
    FIRST_DISTANCE_MS = 1000 /* how long "not measured yet" is cached */
};

/* xorshift64*: it only spreads load. */
static size_t random_below(struct host_list *list, size_t limit) {
    uint64_t x = list->random != 0 ? list->random : 1;
    x ^= x >> 12;
    x ^= x << 25;
    x ^= x >> 27;
    list->random = x;
    return (size_t)((x * UINT64_C(0x2545F4914F6CDD1D) >> 32) * limit >> 32);
}

/* A member that has not been measured yet counts as near. Otherwise the few measured members would get all the load. */
static uint8_t distance_of(uint64_t round_trip_us) {
    uint8_t distance = 0;
    for (uint64_t us = NEAR_US; round_trip_us >= us && distance < DISTANCES - 1; us *= NEXT_TIMES) {
        distance++;
    }
    return distance;
}

/* Looking up a member is the most expensive step, so distances are cached. They also have hysteresis: otherwise members
 * near a threshold would flap in and out of truncated responses. */
static void update_distance(const struct host_list *list, const struct directory *directory,
                            struct directory_member *member) {
    struct selkie_node_member source;
    if (list->now_ms < member->distance_expires_ms || !directory_get_member(directory, &member->address, &source)) {
        return;
    }
    uint64_t us = source.round_trip_us;
    bool is_close = distance_of(us / 2) <= member->distance && member->distance <= distance_of(2 * us);
    if (!is_close || !member->is_measured) {
        member->distance = distance_of(us);
    }
    member->is_measured = us > 0;
    member->distance_expires_ms = list->now_ms + (us > 0 ? DISTANCE_MS : FIRST_DISTANCE_MS);
}

/* ---- Loopback and link-local addresses ---- */

static bool is_link_local_v6(const struct selkie_inet *address) {
    return address->ip[0] == 0xfe && (address->ip[1] & 0xc0) == 0x80;
}

static bool is_link_local_v4(const struct selkie_inet *address) {
    return selkie_inet_is_v4(address) && address->ip[12] == 169 && address->ip[13] == 254;
}

/* If the member has a link-local address too, the whole cluster shares that link. */
static bool is_local_to_member(const struct listing *listing) {
    return selkie_inet_is_loopback(&listing->address) ||
           (is_link_local_v4(&listing->address) && !is_link_local_v4(&listing->member->address));
}

/* A member with a loopback address can be on another machine, where a second agent relays its gossip. It is on this
 * machine if the whole cluster is, or if it has answered a direct probe: only those have a round-trip time. */
static bool is_on_this_machine(const struct host_list *list, const struct directory *directory,
                               struct directory_member *member) {
    if (member->is_self || !selkie_inet_is_loopback(&member->address)) {
        return member->is_self;
    }
    update_distance(list, directory, member);
    return directory->routable_count == 0 || member->is_measured;
}

/* For a remote client, answer.c replaces the loopback address of a member by an address of this machine. That would not
 * help for an instance that says itself that it listens on loopback. */
static bool is_reachable(const struct host_list *list, const struct directory *directory,
                         const struct listing *listing) {
    if (is_link_local_v6(&listing->address)) { /* it is useless without an interface, which DNS cannot name */
        return false;
    }
    if (!is_local_to_member(listing)) {
        return true;
    }
    return (list->is_client_local || !listing->has_own_address) && is_on_this_machine(list, directory, listing->member);
}

/* ---- Failed members ---- */

static bool has_failed(const struct listing *listing) {
    return listing->member->status == SELKIE_MEMBER_FAILED;
}

static bool keeps_failed(const struct host_list *list, const struct directory *directory,
                         const struct directory_entry *entry) {
    bool keeps = directory_suspects_partition(directory);
    for (size_t i = 0; i < entry->count && keeps; i++) {
        const struct listing *listing = entry->listings[i];
        bool is_passing = !has_failed(listing) && listing->state == LISTING_PASSING;
        keeps = !listing->is_strict && !(is_passing && is_reachable(list, directory, listing));
    }
    return keeps;
}

static bool has_kept_instance(const struct host_list *list, const struct directory *directory,
                              const struct directory_member *member) {
    const struct directory_entry *checked = NULL;
    for (size_t i = 0; i < member->count; i++) {
        const struct listing *listing = &member->listings[i];
        if (listing->is_instance && listing->state == LISTING_PASSING && listing->entry != checked) {
            checked = listing->entry;
            if (keeps_failed(list, directory, checked)) {
                return true;
            }
        }
    }
    return false;
}

/* For a listing of a failed member, in an entry that keeps such listings. */
static bool is_kept(const struct host_list *list, const struct directory *directory, const struct listing *listing) {
    return listing->is_instance ? listing->state == LISTING_PASSING
                                : has_kept_instance(list, directory, listing->member);
}

bool hosts_has_member(const struct host_list *list, const struct directory *directory,
                      const struct directory_entry *entry) {
    bool found = false;
    for (size_t i = 0; i < entry->count && !found; i++) {
        found = !has_failed(entry->listings[i]);
    }
    for (size_t i = 0; i < entry->count && !found; i++) {
        found = has_kept_instance(list, directory, entry->listings[i]->member);
    }
    return found;
}

/* ---- Selection ---- */

static void clear_list(struct host_list *list) {
    list->count = 0;
    list->highest = UINT32_MAX;
    list->all_fail = list->has_kept = list->has_unchecked = false;
}

/* Drops half of the hosts, always the same half. */
static void halve_list(struct host_list *list) {
    size_t kept = 0;
    list->highest /= 2;
    for (size_t i = 0; i < list->count; i++) {
        if (list->hosts[i].rank <= list->highest) {
            list->hosts[kept++] = list->hosts[i];
        }
    }
    list->count = kept;
}

static void add_host(struct host_list *list, const struct listing *listing) {
    while (list->count == HOSTS_MAX && listing->rank <= list->highest && list->highest > 0) {
        halve_list(list);
    }
    if (list->count < HOSTS_MAX && listing->rank <= list->highest) {
        list->hosts[list->count++] = (struct host){.listing = listing, .rank = listing->rank};
    }
}

static bool has_tag(const struct listing *listing, const char *tag) {
    if (tag[0] == '\0' || listing->tags == NULL) {
        return tag[0] == '\0';
    }
    const struct selkie_node_instance instance = {.struct_size = sizeof instance, .tags = listing->tags};
    return selkie_node_instance_has_tag(&instance, tag);
}

static enum listing_state find_eligible_state(const struct host_list *list, const struct directory *directory,
                                              const struct directory_entry *entry) {
    enum listing_state best = LISTING_FAILING;
    for (size_t i = 0; i < entry->count && best != LISTING_PASSING; i++) {
        const struct listing *listing = entry->listings[i];
        if (has_failed(listing)) {
            continue;
        }
        if (listing->is_strict) {
            best = LISTING_PASSING;
        } else if (listing->state < best && is_reachable(list, directory, listing)) {
            best = listing->state;
        }
    }
    return best;
}

static void set_distances(struct host_list *list, const struct directory *directory) {
    for (size_t i = 0; i < list->count; i++) {
        struct directory_member *member = list->hosts[i].listing->member;
        update_distance(list, directory, member);
        list->hosts[i].distance = member->distance;
    }
}

/* ---- Order ---- */

static void swap(struct host *a, struct host *b) {
    struct host other = *a;
    *a = *b;
    *b = other;
}

/* Shuffle all, and then move the near ones forward. */
static void sort(struct host_list *list) {
    size_t sorted = 0;
    for (size_t i = list->count; i > 1; i--) {
        swap(&list->hosts[i - 1], &list->hosts[random_below(list, i)]);
    }
    for (unsigned distance = 0; distance < DISTANCES && sorted < list->count; distance++) {
        for (size_t i = sorted; i < list->count; i++) {
            if (list->hosts[i].distance == distance) {
                swap(&list->hosts[i], &list->hosts[sorted++]);
            }
        }
    }
}

static int compare(const void *a, const void *b) {
    const struct host *one = a, *other = b;
    return one->distance != other->distance ? one->distance - other->distance
                                            : (one->rank > other->rank) - (one->rank < other->rank);
}

void hosts_order(struct host_list *list) {
    qsort(list->hosts, list->count, sizeof *list->hosts, compare);
}

void hosts_keep(struct host_list *list, size_t count) {
    list->count = count;
    sort(list);
}

void hosts_list(struct host_list *list, const struct directory *directory, const struct directory_entry *entry,
                const char *tag) {
    enum listing_state eligible = find_eligible_state(list, directory, entry);
    bool keeps = keeps_failed(list, directory, entry);
    clear_list(list);
    for (size_t i = 0; i < entry->count; i++) {
        const struct listing *listing = entry->listings[i];
        if (listing->rank > list->highest || !has_tag(listing, tag) || !is_reachable(list, directory, listing)) {
            continue;
        }
        if (has_failed(listing)) {
            if (keeps && is_kept(list, directory, listing)) {
                add_host(list, listing);
                list->has_kept = true;
            }
        } else if (listing->state == eligible) {
            add_host(list, listing);
        } else if (listing->state == LISTING_UNCHECKED) {
            list->has_unchecked = true;
        }
    }
    list->all_fail = eligible == LISTING_FAILING && list->count > 0 && !list->has_kept;
    set_distances(list, directory);
    sort(list);
}

void hosts_list_one(struct host_list *list, const struct directory *directory, const struct listing *listing) {
    clear_list(list);
    if (is_reachable(list, directory, listing)) {
        add_host(list, listing);
    }
    set_distances(list, directory);
}

/* ---- The cache of selections ---- */

enum { LISTINGS_MIN = 16, LIFETIME_MS = 1000 };

/* One allocation, which ends with the text of the key's tag. */
struct selection {
    struct selection_key key;
    struct selection_outcome outcome;
    uint64_t version, expires_ms;
    bool all_fail, has_kept, has_unchecked;
    size_t count;
    struct host hosts[];
};

static bool is_valid(const struct selection *selection, const struct directory *directory, uint64_t now_ms) {
    return selection != NULL && selection->version == directory->version && now_ms < selection->expires_ms;
}

static bool is_same_key(const struct selection_key *a, const struct selection_key *b) {
    return a->type == b->type && a->space == b->space && a->is_client_local == b->is_client_local &&
           memcmp(a->at.ip, b->at.ip, sizeof a->at.ip) == 0 && strcmp(a->tag, b->tag) == 0;
}

bool selection_load(struct host_list *list, const struct directory *directory, const struct directory_entry *entry,
                    const struct selection_key *key, struct selection_outcome *outcome) {
    for (size_t i = 0; entry->selections != NULL && i < ENTRY_SELECTIONS; i++) {
        const struct selection *selection = entry->selections[i];
        if (is_valid(selection, directory, list->now_ms) && is_same_key(&selection->key, key)) {
            memcpy(list->hosts, selection->hosts, selection->count * sizeof *list->hosts);
            hosts_keep(list, selection->count);
            list->all_fail = selection->all_fail;
            list->has_kept = selection->has_kept;
            list->has_unchecked = selection->has_unchecked;
            *outcome = selection->outcome;
            return true;
        }
    }
    return false;
}

/* If all slots are in use, the selection is not stored: a slot becomes free within a second. */
void selection_store(const struct host_list *list, const struct directory *directory, struct directory_entry *entry,
                     const struct selection_key *key, struct selection_outcome outcome) {
    if (entry->count < LISTINGS_MIN) {
        return;
    }
    if (entry->selections == NULL) {
        entry->selections = memory_zeroed(ENTRY_SELECTIONS, sizeof(struct selection *));
    }
    size_t slot = 0;
    while (slot < ENTRY_SELECTIONS && is_valid(entry->selections[slot], directory, list->now_ms)) {
        slot++;
    }
    if (slot == ENTRY_SELECTIONS) {
        return;
    }
    size_t hosts_size = list->count * sizeof *list->hosts, tag_size = strlen(key->tag) + 1;
    free(entry->selections[slot]);
    struct selection *selection = entry->selections[slot] = malloc(sizeof *selection + hosts_size + tag_size);
    if (selection == NULL) {
        return;
    }
    *selection = (struct selection){.key = *key,
                                    .outcome = outcome,
                                    .version = directory->version,
                                    .expires_ms = list->now_ms + LIFETIME_MS,
                                    .all_fail = list->all_fail,
                                    .has_kept = list->has_kept,
                                    .has_unchecked = list->has_unchecked,
                                    .count = list->count};
    memcpy(selection->hosts, list->hosts, hosts_size);
    selection->key.tag = memcpy(selection->hosts + list->count, key->tag, tag_size);
}
