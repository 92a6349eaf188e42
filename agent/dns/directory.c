#include "agent/dns/directory.h"

#include "agent/dns/names.h"
#include "base/fnv.h"
#include "cli/memory.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

/* Enough for any member: its data holds at most 200 services, with one-letter names. */
enum { LABELS_SIZE = 4096, STATE_SIZE = 3 };

/* ---- Trees ---- */

static int compare_entries(const void *a, const void *b) {
    return strcmp(((const struct directory_entry *)a)->name, ((const struct directory_entry *)b)->name);
}

static int compare_registrations(const void *a, const void *b) {
    return memcmp(a, b, SELKIE_INET_ADDR_SIZE); /* the address comes first */
}

typedef int comparison(const void *a, const void *b);

static void *find(void *const *tree, const void *like, comparison *compare) {
    void *const *node = tfind(like, tree, compare);
    return node != NULL ? *node : NULL;
}

static void add(void **tree, void *item, comparison *compare) {
    if (tsearch(item, tree, compare) == NULL) {
        memory_exhausted();
    }
}

/* ---- Entries ---- */

struct directory_entry *directory_find(const struct directory *directory, const char *name) {
    const struct directory_entry like = {.name = (char *)name};
    return find(&directory->entries, &like, compare_entries);
}

const char *directory_name(const struct registration *registration) {
    bool is_unique = registration->host != NULL && registration->host->count == 1;
    return is_unique ? registration->host->name : registration->labels; /* the first one is that of the address */
}

static void add_member(struct directory *directory, const char *name, const struct directory_member *member) {
    struct directory_entry *entry = directory_find(directory, name);
    if (entry == NULL) {
        entry = memory_zeroed(1, sizeof *entry);
        entry->name = memory_copy(name);
        add(&directory->entries, entry, compare_entries);
    }
    entry->members = memory_for_one_more(entry->members, entry->count, &entry->capacity, sizeof *entry->members);
    entry->members[entry->count++] = *member;
}

static void free_entry(struct directory *directory, struct directory_entry *entry) {
    (void)tdelete(entry, &directory->entries, compare_entries);
    free(entry->name);
    free(entry->members);
    free(entry);
}

static void remove_member(struct directory *directory, const char *name, const struct directory_member *member) {
    struct directory_entry *entry = directory_find(directory, name);
    const struct directory_member *at = entry->members;
    while (at->registration != member->registration || at->port != member->port || at->state != member->state) {
        at++;
    }
    entry->members[at - entry->members] = entry->members[--entry->count];
    if (entry->count == 0) {
        free_entry(directory, entry);
    }
}

/* ---- Labels ---- */

/* A list of names. Each is followed by a NUL, the state and the port. An empty name ends the list. */
struct labels {
    char text[LABELS_SIZE];
    size_t size; /* without the empty name */
};

static void put(struct labels *labels, const char *name, enum selkie_service_state state, uint16_t port) {
    size_t size = strlen(name) + 1;
    if (size + STATE_SIZE < sizeof labels->text - labels->size) {
        char *at = labels->text + labels->size;
        memcpy(at, name, size);
        at[size] = (char)state;
        memcpy(at + size + 1, &port, sizeof port);
        labels->size += size + STATE_SIZE;
    }
}

/* Reads the state and port of the first label into *member, and returns the next label. */
static const char *read_label(const char *label, struct directory_member *member) {
    const char *state = label + strlen(label) + 1;
    member->state = (uint8_t)state[0];
    memcpy(&member->port, state + 1, sizeof member->port);
    return state + STATE_SIZE;
}

static void list_labels(struct labels *labels, const struct selkie_node_member *member) {
    char name[DNS_NAME_SIZE];
    struct selkie_cursor cursor = {0};
    struct selkie_node_service service;
    names_by_address(&member->address, name);
    put(labels, name, SELKIE_SERVICE_PASSING, 0);
    names_reversed(&member->address, name);
    put(labels, name, SELKIE_SERVICE_PASSING, 0);
    if (names_by_name(member->name, name)) {
        put(labels, name, SELKIE_SERVICE_PASSING, 0);
    }
    while (selkie_node_next_service(member, &cursor, &service)) {
        names_by_service(service.name, name);
        put(labels, name, service.state, service.port);
    }
}

/* ---- Members ---- */

/* Entries that stay are the same as before. */
static void relabel(struct directory *directory, struct registration *registration, const struct labels *labels) {
    struct directory_member member = {.registration = registration, .rank = registration->rank};
    char *previous = registration->labels;
    registration->size = labels->size;
    registration->labels = memory_zeroed(labels->size + 1, 1);
    memcpy(registration->labels, labels->text, labels->size);
    for (const char *label = registration->labels, *next; *label != '\0'; label = next) {
        next = read_label(label, &member);
        add_member(directory, label, &member);
    }
    for (const char *label = previous, *next; label != NULL && *label != '\0'; label = next) {
        next = read_label(label, &member);
        remove_member(directory, label, &member);
    }
    free(previous);
}

/* The hash, and then its best bits. */
static uint32_t rank_of(const struct directory *directory, const struct selkie_inet *address) {
    uint64_t hash = fnv64_add(FNV64_INIT ^ directory->seed, address, SELKIE_INET_ADDR_SIZE);
    return (uint32_t)((hash ^ hash >> 29) * UINT64_C(0xbf58476d1ce4e5b9) >> 32);
}

static struct registration *register_member(struct directory *directory, const struct selkie_inet *address) {
    struct registration *registration = memory_zeroed(1, sizeof *registration);
    registration->address = *address;
    registration->rank = rank_of(directory, address);
    add(&directory->registered, registration, compare_registrations);
    return registration;
}

static void unregister(struct directory *directory, struct registration *registration) {
    static const struct labels none;
    relabel(directory, registration, &none);
    (void)tdelete(registration, &directory->registered, compare_registrations);
    free(registration->labels);
    free(registration);
}

bool directory_get_member(const struct directory *directory, const struct selkie_inet *address,
                          struct selkie_node_member *member) {
    return directory->find(directory->context, address, member) &&
           (member->status == SELKIE_MEMBER_ALIVE || member->status == SELKIE_MEMBER_SUSPECT);
}

void directory_follow(struct directory *directory, const struct selkie_inet *address) {
    struct registration *known = find(&directory->registered, address, compare_registrations);
    char host[DNS_NAME_SIZE];
    struct labels labels;
    struct selkie_node_member member;
    if (!directory_get_member(directory, address, &member)) {
        if (known != NULL) {
            unregister(directory, known);
        }
        return;
    }
    labels.size = 0;
    list_labels(&labels, &member);
    known = known != NULL ? known : register_member(directory, address);
    known->is_self = member.is_self;
    if (known->size == labels.size && memcmp(known->labels, labels.text, labels.size) == 0) {
        return;
    }
    relabel(directory, known, &labels);
    bool is_host = names_is_host(member.name) && names_by_name(member.name, host);
    known->host = is_host ? directory_find(directory, host) : NULL;
}

void directory_clear(struct directory *directory) {
    while (directory->registered != NULL) {
        unregister(directory, *(struct registration **)directory->registered);
    }
}
