/* A hash index over the items of a paged array. It finds an item by its key in O(1), and grows in small steps by linear
 * hashing (Litwin, 1980). Each item starts with its key, and has four bytes for the index's link at link_offset. The
 * hash is keyed, so an attacker cannot choose keys that collide. */
#ifndef SELKIE_ENGINE_INDEX_H
#define SELKIE_ENGINE_INDEX_H

#include "base/hash.h"
#include "base/pages.h"

#define INDEX_NONE UINT32_MAX

enum {
    INDEX_LINK_BYTES = 4, /* the space that the index needs in each item */
    INDEX_BATCH = 8,      /* the maximum number of keys for index_prefetch */
    INDEX_LARGE = 20000   /* from this many items on, they exceed the CPU caches and prefetching pays off */
};

/* Returns true if prefetching pays off in an index with this many items. In firmware, it would only cost flash. */
static inline bool index_should_prefetch(uint32_t items) {
    return !SELKIE_FOR_SIZE && items >= INDEX_LARGE;
}

struct index {
    const struct pages *items;
    const struct hash_key *hash_key;
    uint32_t key_size;
    uint32_t link_offset; /* a link is the number plus 1 of the next item in the bucket, or 0 at the end */
    struct pages buckets; /* the number plus 1 of each bucket's first item; 0 if the bucket is empty */
    uint32_t bucket_count;
    uint32_t mask; /* the smallest 2^k - 1 that covers all bucket numbers */
    uint32_t count;
};

/* Initialises an empty index over `items`. They and `hash_key` must outlive it. Allocates nothing. */
void index_init(struct index *index, const struct pages *items, size_t key_size, size_t link_offset,
                const struct hash_key *hash_key);

/* Reserves memory for `capacity` items. Returns false, and leaves the index unchanged, if there is no memory. */
bool index_reserve(struct index *index, uint32_t capacity);

void index_free(struct index *index);

/* Returns the number of arena bytes that an index of `capacity` items needs. */
uint64_t index_bytes(uint32_t capacity);

/* Returns the item with this key, or INDEX_NONE. */
uint32_t index_find(const struct index *index, const void *key);

/* index_locate is like index_find, but also returns the key's hash, which index_insert_hashed can reuse. */
struct index_location {
    uint32_t item;
    uint32_t hash;
};
struct index_location index_locate(const struct index *index, const void *key);

/* Prefetches the memory that index_find will read for these keys. `count` is at most INDEX_BATCH. */
void index_prefetch(const struct index *index, const void *const *keys, uint32_t count);

/* Add an item whose key is already stored in it. Memory must have been reserved. `hash` comes from index_locate. */
void index_insert(struct index *index, uint32_t item);
void index_insert_hashed(struct index *index, uint32_t item, uint32_t hash);

/* Removes an item. Its key must still be stored in it. */
void index_remove(struct index *index, uint32_t item);

#endif
