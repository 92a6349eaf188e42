/* Finds an item by its key in O(1), and grows in small steps: linear hashing (Litwin, 1980) over the items of a paged
 * array. Each item starts with its key, and has four bytes for the index at link_offset. The hash is keyed, so that
 * nobody outside can choose keys that collide. */
#ifndef SELKIE_ENGINE_INDEX_H
#define SELKIE_ENGINE_INDEX_H

#include "base/hash.h"
#include "base/pages.h"

#define INDEX_NONE UINT32_MAX

enum {
    INDEX_LINK_BYTES = 4, /* in each item, for the index */
    INDEX_BATCH = 8,      /* keys that index_prefetch takes */
    INDEX_LARGE = 20000   /* with so many items it pays to fetch memory ahead, as they do not fit into the caches */
};

struct index {
    const struct pages *items;
    struct hash_key hash_key;
    uint32_t key_size;
    uint32_t link_offset; /* of an item's link: the number + 1 of the next item in its bucket; 0: it is the last one */
    struct pages buckets; /* the number + 1 of each bucket's first item; 0: the bucket is empty */
    uint32_t bucket_count;
    uint32_t mask; /* selects bits of the hash: the smallest 2^k - 1 that is at least the last bucket's number */
    uint32_t count;
};

/* Makes an empty index over `items`, which must outlive it. Allocates nothing. */
void index_init(struct index *index, const struct pages *items, size_t key_size, size_t link_offset,
                const struct hash_key *hash_key);

/* Makes room for `capacity` items. Returns false if there is no memory; the index is then unchanged. */
bool index_reserve(struct index *index, uint32_t capacity);

void index_free(struct index *index);

/* Returns the bytes of an arena that `capacity` items take. */
uint64_t index_bytes(uint32_t capacity);

/* Returns the item with this key, or INDEX_NONE. */
uint32_t index_find(const struct index *index, const void *key);

/* The same with the key's hash, so that an item with this key can be inserted without computing it again. */
struct index_location {
    uint32_t item;
    uint64_t hash;
};
struct index_location index_locate(const struct index *index, const void *key);

/* Fetches what index_find reads for these keys, at most INDEX_BATCH of them. */
void index_prefetch(const struct index *index, const void *const *keys, uint32_t count);

/* Adds an item, whose key must be in place. There must be room. `hash` comes from index_locate. */
void index_insert(struct index *index, uint32_t item);
void index_insert_hashed(struct index *index, uint32_t item, uint64_t hash);

/* Removes an item, whose key must still be in place. */
void index_remove(struct index *index, uint32_t item);

#endif
