#include "agent/dns/hosts.h"

#include <stdlib.h>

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
                            struct registration *registration) {
    struct selkie_node_member member;
    if (list->now_ms < registration->distance_expires_ms ||
        !directory_get_member(directory, &registration->address, &member)) {
        return;
    }
    uint64_t us = member.round_trip_us;
    bool is_close = distance_of(us / 2) <= registration->distance && registration->distance <= distance_of(2 * us);
    if (!is_close || !registration->is_measured) {
        registration->distance = distance_of(us);
    }
    registration->is_measured = us > 0;
    registration->distance_expires_ms = list->now_ms + (us > 0 ? DISTANCE_MS : FIRST_DISTANCE_MS);
}

/* ---- Members ---- */

static void begin(struct host_list *list, bool all_fail) {
    list->count = 0;
    list->highest = UINT32_MAX;
    list->all_fail = all_fail;
}

/* Drops half of the members, always the same half. */
static void make_room(struct host_list *list) {
    size_t kept = 0;
    list->highest /= 2;
    for (size_t i = 0; i < list->count; i++) {
        if (list->hosts[i].rank <= list->highest) {
            list->hosts[kept++] = list->hosts[i];
        }
    }
    list->count = kept;
}

/* Passing instances replace failing ones. */
static void add_host(struct host_list *list, const struct directory_member *member) {
    bool passes = member->state == SELKIE_SERVICE_PASSING;
    if (passes && list->all_fail) {
        begin(list, false);
    }
    if (passes == list->all_fail || member->rank > list->highest) {
        return;
    }
    while (list->count == HOSTS_MAX) {
        make_room(list);
    }
    if (member->rank <= list->highest) {
        list->hosts[list->count++] =
            (struct host){.registration = member->registration, .rank = member->rank, .port = member->port};
    }
}

static void describe(const struct host_list *list, const struct directory *directory, struct host *host) {
    struct registration *registration = host->registration;
    update_distance(list, directory, registration);
    host->address = registration->address;
    host->name = directory_name(registration);
    host->is_self = registration->is_self;
    host->distance = registration->distance;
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
    for (unsigned distance = 0; distance < DISTANCES; distance++) {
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

void hosts_list(struct host_list *list, const struct directory *directory, const struct directory_entry *entry) {
    begin(list, true);
    for (size_t i = 0; i < entry->count; i++) {
        if (entry->members[i].state != SELKIE_SERVICE_DRAINING) {
            add_host(list, &entry->members[i]);
        }
    }
    for (size_t i = 0; i < list->count; i++) {
        describe(list, directory, &list->hosts[i]);
    }
    list->all_fail = list->all_fail && list->count > 0;
    sort(list);
}
