#include "node/messages/owners.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "base/panic.h"
#include "node/core/state.h"
#include "node/members/service_list.h"
#include "node/members/tags.h"
#include "node/messages/availability.h"

enum { WEIGHT_DEFAULT = 1, WEIGHT_MAX = 100, WEIGHT_DIGITS = 3 };

/* The arguments of a lookup. */
struct search {
    const void *key;
    size_t key_size;
    const char *among;
    bool is_job;         /* only agents can own it */
    bool is_for_message; /* members that are known to be leaving are passed over */
};

/* A member that can own the key. */
struct candidate {
    struct selkie_inet address;
    bool takes_messages;
    bool is_available;
    uint64_t score;
};

/* ---- Which members can own keys ---- */

static bool has_passing_service(const struct selkie_node_member *member, const char *name) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        if (instance.state == SELKIE_SERVICE_PASSING && service_compare(instance.service, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_among(const struct selkie_node_member *member, const char *among) {
    static const char service[] = "service=";
    if (among == NULL) {
        return true;
    }
    return strncmp(among, service, sizeof service - 1) == 0 ? has_passing_service(member, among + sizeof service - 1)
                                                            : tags_match(member, among);
}

bool owners_is_among(const selkie_node *node, const struct selkie_member *member, const char *among) {
    if (among == NULL) {
        return true;
    }
    const struct selkie_node_member described = member_describe(node, member);
    return is_among(&described, among);
}

const char *owners_id_of(const struct selkie_node_member *member) {
    const char *id = selkie_node_tag(member, "owner-id");
    return id != NULL && id[0] != '\0' ? id : NULL;
}

static unsigned weight_of(const struct selkie_node_member *member) {
    const char *text = selkie_node_tag(member, "weight");
    size_t digits = text != NULL ? strspn(text, "0123456789") : 0;
    if (digits == 0 || digits > WEIGHT_DIGITS || text[digits] != '\0') {
        return WEIGHT_DEFAULT;
    }
    unsigned long weight = strtoul(text, NULL, 10);
    return weight < WEIGHT_MAX ? (unsigned)weight : WEIGHT_MAX;
}

/* The flags come from the same bytes as the name and tags in the member list, which may be remembered from before a
 * failure or a restart. So members with the same list find the same owners. A member of which nothing is known yet is
 * assumed to have the flag. */
static bool has_flag(const selkie_node *node, const struct selkie_node_member *member,
                     bool (*test)(const void *data, size_t size)) {
    struct selkie_member found;
    if (member->is_self) {
        return test(node->tags.data, node->tags.size);
    }
    size_t size = 0;
    const void *data = selkie_find(node->engine, &member->address, &found) ? history_data(node, &found, &size) : NULL;
    return data == NULL || test(data, size);
}

static bool is_available(const selkie_node *node, const struct selkie_node_member *member) {
    return availability_of(node, &member->address) == AVAILABLE;
}

static bool is_passed_over(const selkie_node *node, const struct selkie_node_member *member) {
    struct selkie_member found;
    if (!node_is_leaving(node) || member->is_self || !selkie_find(node->engine, &member->address, &found)) {
        return false;
    }
    const struct peer *peer = peers_find(node, found.slot);
    return peer != NULL && peer->is_leaving;
}

/* Returns the member's weight, or 0 if it cannot own the key. */
static unsigned eligible_weight(const selkie_node *node, const struct selkie_node_member *member,
                                const struct search *search) {
    bool can_own = member_is_live(member) && is_among(member, search->among) &&
                   (!search->is_job || has_flag(node, member, tags_run_jobs));
    return can_own && !(search->is_for_message && is_passed_over(node, member)) ? weight_of(member) : 0;
}

/* ---- Rendezvous hashing: the member with the highest score owns the key ---- */

/* The score is the highest of one hash per unit of weight. So changing a member's weight moves no key between other
 * members. */
static uint64_t score_of(const unsigned char key[crypto_shorthash_KEYBYTES], const struct selkie_node_member *member,
                         unsigned weight) {
    unsigned char input[SELKIE_DATA_MAX + 1], hash[crypto_shorthash_BYTES];
    const char *id = owners_id_of(member);
    size_t size = id != NULL ? strlen(id) : SELKIE_INET_ADDR_SIZE;
    uint64_t highest = 0;
    struct selkie_writer writer = {input, sizeof input - 1, false};
    selkie_put(&writer, id != NULL ? (const void *)id : &member->address, size);
    SELKIE_ASSERT(!writer.failed); /* a tag is part of the member data */
    for (unsigned unit = 0; unit < weight; unit++) {
        struct selkie_reader reader = {hash, sizeof hash, false};
        uint64_t score = 0;
        input[size] = (unsigned char)unit;
        crypto_shorthash(hash, input, size + 1, key);
        selkie_get_u64(&reader, &score);
        highest = score > highest ? score : highest;
    }
    return highest;
}

static bool is_later(const struct selkie_inet *one, const struct selkie_inet *other) {
    uint64_t generation = selkie_inet_generation(one), other_generation = selkie_inet_generation(other);
    return generation != other_generation ? generation > other_generation : memcmp(one, other, sizeof *one) > 0;
}

/* Returns true if a later candidate has the member's `owner-id`. */
static bool is_superseded(const selkie_node *node, const struct selkie_node_member *member,
                          const struct search *search) {
    const char *id = owners_id_of(member);
    struct selkie_cursor cursor = {0};
    struct selkie_node_member other;
    while (id != NULL && selkie_node_next(node, &cursor, &other)) {
        const char *other_id = owners_id_of(&other);
        if (other_id != NULL && strcmp(id, other_id) == 0 && is_later(&other.address, &member->address) &&
            eligible_weight(node, &other, search) > 0) {
            return true;
        }
    }
    return false;
}

static bool is_before(const struct candidate *one, const struct candidate *other) {
    if (one->takes_messages != other->takes_messages) {
        return one->takes_messages;
    }
    if (one->is_available != other->is_available) {
        return one->is_available;
    }
    return one->score > other->score;
}

/* Inserts a candidate into the sorted list, unless the list is full of better candidates. */
static void insert_candidate(struct candidate *list, size_t *count, size_t capacity,
                             const struct candidate *candidate) {
    size_t index = *count;
    while (index > 0 && is_before(candidate, &list[index - 1])) {
        index--;
    }
    if (index < capacity) {
        *count += *count < capacity;
        memmove(&list[index + 1], &list[index], (*count - index - 1) * sizeof *list);
        list[index] = *candidate;
    }
}

/* Counts in *alive the members that are alive and can own the key. */
static size_t rank_owners(const selkie_node *node, const struct search *search, struct candidate *owners,
                          size_t capacity, size_t *alive) {
    unsigned char hash[crypto_shorthash_KEYBYTES];
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    size_t count = 0;
    *alive = 0;
    crypto_generichash(hash, sizeof hash, search->key, search->key_size, NULL, 0);
    while (selkie_node_next(node, &cursor, &member)) {
        unsigned weight = eligible_weight(node, &member, search);
        if (weight > 0) {
            const struct candidate candidate = {.address = member.address,
                                                .takes_messages =
                                                    !search->is_job && has_flag(node, &member, tags_accept_messages),
                                                .is_available = search->is_job || is_available(node, &member),
                                                .score = score_of(hash, &member, weight)};
            /* Few candidates get into the list, so the search for duplicate IDs is rare. */
            bool is_listed = count < capacity || (count > 0 && is_before(&candidate, &owners[count - 1]));
            if (is_listed && !is_superseded(node, &member, search)) {
                insert_candidate(owners, &count, capacity, &candidate);
            }
            *alive += member.status == SELKIE_MEMBER_ALIVE;
        }
    }
    return count;
}

static size_t list_owners(const selkie_node *node, const struct search *search, struct selkie_inet *owners,
                          size_t capacity, size_t *alive) {
    struct candidate found[SELKIE_NODE_OWNERS_MAX];
    size_t count =
        rank_owners(node, search, found, capacity < SELKIE_NODE_OWNERS_MAX ? capacity : SELKIE_NODE_OWNERS_MAX, alive);
    for (size_t i = 0; i < count; i++) {
        owners[i] = found[i].address;
    }
    return count;
}

bool owners_find(const selkie_node *node, const void *key, size_t key_size, const char *among,
                 struct selkie_inet *owner) {
    const struct search search = {key, key_size, among, .is_for_message = true};
    struct candidate first;
    size_t alive;
    bool found = rank_owners(node, &search, &first, 1, &alive) == 1 && peers_take_messages(node, &first.address);
    if (found) {
        *owner = first.address;
    }
    return found;
}

bool owners_has_moved(const selkie_node *node, const struct message *message, const struct selkie_inet *from) {
    struct selkie_inet owner;
    return owners_find(node, message_key(message), message->key_size, message_among(message), &owner) &&
           !selkie_inet_same_address(&owner, from);
}

/* ---- Noticing changes ---- */

static uint32_t hash_candidate(const selkie_node *node, const struct selkie_node_member *member) {
    const bool flags[] = {has_flag(node, member, tags_accept_messages), has_flag(node, member, tags_run_jobs),
                          is_available(node, member)};
    size_t size = owners_id_of(member) != NULL ? sizeof member->address : SELKIE_INET_ADDR_SIZE;
    uint32_t hash = fnv_add(fnv_add(FNV_INIT, &member->address, size), flags, sizeof flags);
    struct selkie_cursor cursor = {0};
    struct selkie_node_service service;
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        hash = fnv_add_string(hash, tag);
    }
    while (selkie_node_next_service(member, &cursor, &service)) {
        hash = service.state == SELKIE_SERVICE_PASSING ? fnv_add_string(hash, service.name) : hash;
    }
    return hash;
}

uint64_t owners_hash_candidates(const selkie_node *node) {
    const struct search search = {0};
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    uint64_t sum = 0;
    while (selkie_node_next(node, &cursor, &member)) {
        uint64_t hash = eligible_weight(node, &member, &search) > 0 ? hash_candidate(node, &member) : 0;
        sum += hash * hash; /* FNV is nearly linear, so that plain sums would miss two members that swap a tag */
    }
    return sum;
}

/* ---- Public calls ---- */

size_t selkie_node_owners(const selkie_node *node, const void *key, size_t key_size, const char *among,
                          struct selkie_inet *owners, size_t capacity) {
    const struct search search = {key, key_size, among, .is_job = false};
    size_t alive;
    return list_owners(node, &search, owners, capacity, &alive);
}

size_t selkie_node_job_owners(const selkie_node *node, const void *job, size_t job_size, const char *among,
                              struct selkie_inet *owners, size_t capacity, size_t *alive) {
    const struct search search = {job, job_size, among, .is_job = true};
    return list_owners(node, &search, owners, capacity, alive);
}
