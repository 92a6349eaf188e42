#include "node/credentials/revocation_set.h"

#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"

enum { INITIAL_CAPACITY = 8 };

/* Only the authority chooses what is in the set, so the hashes need no secret. */
static uint64_t hash_name(const char *name) {
    return codec_hash(0, name, strlen(name));
}

static struct held_revocation *find_by_name(const struct revocation_set *set, const char *name) {
    HASH_TABLE_EACH_MATCH (held, &set->by_name, hash_name(name), struct held_revocation, by_name) {
        if (strcmp(held->revocation.name, name) == 0) {
            return held;
        }
    }
    return NULL;
}

const struct held_revocation *revocation_set_find(const struct revocation_set *set, const char *name) {
    return set->count > 0 ? find_by_name(set, name) : NULL;
}

bool revocation_set_lacks(const struct revocation_set *set, const struct revocation *revocation) {
    const struct held_revocation *held = revocation_set_find(set, revocation->name);
    return held == NULL || held->revocation.before < revocation->before;
}

/* Grows the array of items so that it can hold `count` of them. Returns 0, TOO_MANY or NO_MEMORY. */
static int reserve_items(selkie_node *node, struct revocation_set *set, uint32_t count) {
    if (count > REVOCATIONS_MAX) {
        return SELKIE_NODE_E_TOO_MANY;
    }
    /* node_grow_array takes the highest index that must fit. */
    struct held_revocation **items = node_grow_array(node, set->items, &set->capacity, sizeof(struct held_revocation *),
                                                     count - 1, INITIAL_CAPACITY);
    if (items == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    set->items = items;
    return 0;
}

/* Adds an item for this name to the set, which has space for it. */
static void add_item(selkie_node *node, struct revocation_set *set, struct held_revocation *held, const char *name) {
    held->bucket = (uint32_t)(hash_name(name) % REVOCATION_BUCKETS);
    held->hash = 0;
    hash_table_add(&set->by_name, &held->by_name, hash_name(name), &node->allocator);
    set->items[set->count++] = held;
}

/* Stores a revocation in an item, in place of its former one, and corrects the bucket's sum and the digest. The item
 * gets the next number in the order of arrival, so that it will be reported to the host and gossiped. */
static void set_item_revocation(selkie_node *node, struct revocation_set *set, struct held_revocation *held,
                                const struct revocation *revocation) {
    const uint32_t hash = (uint32_t)codec_hash(0, revocation->bytes, revocation->size - SIGNATURE_SIZE);
    set->sums[held->bucket] += hash - held->hash;
    set->digest += hash - held->hash;
    held->hash = hash;
    held->is_reported = false;
    held->number = ++node->revocations.added;
    memmove(held->bytes, revocation->bytes, revocation->size);
    (void)revocation_read(&(struct selkie_reader){held->bytes, revocation->size, false}, &held->revocation);
}

/* The set has one item for each name. If the name has an item already, the new revocation replaces the one in it. */
int revocation_set_add(selkie_node *node, struct revocation_set *set, const struct revocation *revocation) {
    SELKIE_ASSERT(revocation_set_lacks(set, revocation));
    struct held_revocation *held = find_by_name(set, revocation->name);
    if (held == NULL) {
        const int error = reserve_items(node, set, set->count + 1);
        if (error != 0) {
            return error;
        }
        held = node_allocate(node, sizeof *held);
        if (held == NULL) {
            return SELKIE_NODE_E_NO_MEMORY;
        }
        add_item(node, set, held, revocation->name);
    }
    set_item_revocation(node, set, held, revocation);
    return 0;
}

int revocation_set_reserve(selkie_node *node, struct revocation_set *set, const struct revocation_set *other) {
    uint32_t count = set->count;
    for (uint32_t i = 0; i < other->count; i++) {
        if (revocation_set_find(set, other->items[i]->revocation.name) == NULL) {
            count++;
        }
    }
    return count > set->count ? reserve_items(node, set, count) : 0;
}

/* For a name that is new to the set, moves the item over from `other` instead of allocating one, so the merge cannot
 * fail. */
void revocation_set_merge(selkie_node *node, struct revocation_set *set, struct revocation_set *other) {
    for (uint32_t i = 0; i < other->count; i++) {
        const struct revocation revocation = other->items[i]->revocation;
        struct held_revocation *held = find_by_name(set, revocation.name);
        if (held == NULL) {
            held = other->items[i];
            other->items[i] = NULL;
            add_item(node, set, held, revocation.name);
        }
        set_item_revocation(node, set, held, &revocation);
    }
}

void revocation_set_free(selkie_node *node, struct revocation_set *set) {
    for (uint32_t i = 0; i < set->count; i++) {
        node_release(node, set->items[i], sizeof *set->items[i]);
    }
    node_release(node, set->items, set->capacity * sizeof(struct held_revocation *));
    hash_table_free(&set->by_name, &node->allocator);
    *set = (struct revocation_set){0};
}
