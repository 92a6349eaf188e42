/* The hash index. Each bucket is a chain whose links are stored in the items. There are at least four buckets for every
 * five items. Each new bucket takes about half of the items of one existing bucket. The index therefore grows by one
 * page of buckets at a time, and never rehashes the whole table. */
#include "engine/index.h"

#include "base/inline.h"
#include "base/memory.h"
#include "base/panic.h"
#include "base/prefetch.h"
#include "base/small.h"

/* Returns the number of buckets for this many items: four for every five. */
static uint32_t buckets_for(uint32_t items) {
    return items - items / 5;
}

void index_init(struct index *index, const struct pages *items, size_t key_size, size_t link_offset,
                const struct hash_key *hash_key) {
    index->items = items;
    index->hash_key = *hash_key;
    index->key_size = (uint32_t)key_size;
    index->link_offset = (uint32_t)link_offset;
    pages_init(&index->buckets, items->allocator, sizeof(uint32_t), buckets_for(items->limit));
    index->bucket_count = 0;
    index->mask = 0;
    index->count = 0;
}

void index_free(struct index *index) {
    index->bucket_count = 0;
    index->mask = 0;
    index->count = 0;
    pages_free(&index->buckets);
}

uint64_t index_bytes(uint32_t capacity) {
    return pages_bytes(sizeof(uint32_t), buckets_for(capacity));
}

/* `key` may also be an item, because each item starts with its key. */
static uint64_t hash_of(const struct index *index, const void *key) {
    return hash_key_of(&index->hash_key, key, index->key_size);
}

/* Returns the bucket of a hash. If the masked hash selects a bucket that does not exist yet, the items are still in the
 * bucket that will be split to create it. The number of that bucket is the same without the top bit. */
static uint32_t *bucket_of(const struct index *index, uint64_t hash) {
    uint32_t bucket = (uint32_t)(hash >> 32) & index->mask;
    bool exists = bucket < index->bucket_count;
    return pages_u32(&index->buckets, bucket & (index->mask >> !exists));
}

static uint32_t link_of(const struct index *index, const unsigned char *item) {
    return small_load4(item + index->link_offset);
}

static void link_to(const struct index *index, unsigned char *item, uint32_t next) {
    memcpy(item + index->link_offset, &next, sizeof next);
}

static unsigned char *item_of(const struct index *index, uint32_t link) {
    return (unsigned char *)pages_at(index->items, link - 1);
}

/* Compares an item's key with `key`. A key of up to 8 bytes (`is_short`) is compared as the integer `number`, which
 * avoids a call. */
static INLINE bool has_key(const struct index *index, const unsigned char *item, const void *key, uint64_t number,
                           bool is_short) {
    return is_short ? small_number(item, index->key_size) == number : small_equal(item, key, index->key_size);
}

/* Searches the chain of the key's bucket. The first item is tested without a branch, because the CPU cannot predict the
 * outcome: two in five searches end there. That saves a sixth of the time for a packet of known updates. */
static INLINE struct index_location locate(const struct index *index, const void *key, bool is_short) {
    uint64_t number = is_short ? small_number(key, index->key_size) : 0;
    uint64_t hash = is_short ? hash_number(&index->hash_key, number) : hash_of(index, key);
    uint32_t link = *bucket_of(index, hash);
    if (link != 0) {
        const unsigned char *first = item_of(index, link);
        uint32_t found = has_key(index, first, key, number, is_short), next = link_of(index, first);
        link = (link & (0u - found)) | (next & (found - 1u)); /* found ? link : next */
    }
    while (link != 0) {
        const unsigned char *item = item_of(index, link);
        if (has_key(index, item, key, number, is_short)) {
            break;
        }
        link = link_of(index, item);
    }
    struct index_location location = {link - 1, hash}; /* link 0 wraps around to INDEX_NONE */
    return location;
}

static OUTLINE struct index_location locate_long(const struct index *index, const void *key) {
    return locate(index, key, false);
}

struct index_location index_locate(const struct index *index, const void *key) {
    if (index->count == 0) {
        struct index_location none = {INDEX_NONE, hash_of(index, key)};
        return none;
    }
    return index->key_size <= sizeof(uint64_t) ? locate(index, key, true) : locate_long(index, key);
}

uint32_t index_find(const struct index *index, const void *key) {
    return index->count > 0 ? index_locate(index, key).item : INDEX_NONE;
}

/* Prefetches in three passes, so that the cache misses of all keys overlap: the buckets, then the first item of each
 * chain, then the second. */
void index_prefetch(const struct index *index, const void *const *keys, uint32_t count) {
    uint32_t *buckets[INDEX_BATCH], links[INDEX_BATCH];
    if (index->count == 0) {
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        buckets[i] = bucket_of(index, hash_of(index, keys[i]));
        prefetch(buckets[i]);
    }
    for (uint32_t i = 0; i < count; i++) {
        links[i] = *buckets[i];
        if (links[i] != 0) {
            prefetch(item_of(index, links[i]));
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t second = links[i] != 0 ? link_of(index, item_of(index, links[i])) : 0;
        if (second != 0) {
            prefetch(item_of(index, second));
        }
    }
}

/* ---- growing ---- */

/* Sets the number of buckets, and widens the mask to cover them. */
static void set_bucket_count(struct index *index, uint32_t count) {
    index->bucket_count = count;
    while (index->mask + 1 < count) {
        index->mask = 2 * index->mask + 1;
    }
}

/* Fills the newly added last bucket by splitting the bucket that has the same number without the top bit. The items
 * whose masked hash has that bit set move to the new bucket. */
static void fill_last_bucket(struct index *index) {
    uint32_t last = index->bucket_count - 1, lower_mask = index->mask >> 1;
    uint32_t *split = pages_u32(&index->buckets, last & lower_mask);
    uint32_t heads[2] = {0, 0}; /* the chains of the items that stay, and of those that move */
    uint32_t link = *split;
    while (link != 0) {
        unsigned char *item = item_of(index, link);
        uint32_t next = link_of(index, item);
        bool moves = (hash_of(index, item) >> 32 & index->mask) > lower_mask;
        uint32_t *head = &heads[moves];
        link_to(index, item, *head);
        *head = link;
        link = next;
    }
    *split = heads[0];
    *pages_u32(&index->buckets, last) = heads[1];
}

/* Prefetches the first item of a bucket that will be split a few steps later. With a million members, this makes
 * insertions a fifth faster. */
static void prefetch_next_split(const struct index *index) {
    uint32_t later = index->bucket_count + INDEX_BATCH;
    uint32_t link = *pages_u32(&index->buckets, later & index->mask >> 1);
    if (link != 0) {
        prefetch(item_of(index, link));
    }
}

bool index_reserve(struct index *index, uint32_t capacity) {
    if (!pages_reserve(&index->buckets, buckets_for(capacity))) {
        return false;
    }
    if (index->count == 0) {
        set_bucket_count(index, index->buckets.capacity); /* there are no items, so no bucket has to be split */
    }
    while (index->bucket_count < index->buckets.capacity) {
        if (index->count >= INDEX_LARGE) {
            prefetch_next_split(index);
        }
        set_bucket_count(index, index->bucket_count + 1);
        fill_last_bucket(index);
    }
    return true;
}

/* ---- inserting and removing ---- */

void index_insert(struct index *index, uint32_t item) {
    index_insert_hashed(index, item, hash_of(index, item_of(index, item + 1)));
}

INLINE_ACROSS void index_insert_hashed(struct index *index, uint32_t item, uint64_t hash) {
    SELKIE_ASSERT(index->bucket_count > 0);
    unsigned char *inserted = item_of(index, item + 1);
    uint32_t *bucket = bucket_of(index, hash);
    link_to(index, inserted, *bucket);
    *bucket = item + 1;
    index->count++;
}

void index_remove(struct index *index, uint32_t item) {
    const unsigned char *removed = item_of(index, item + 1);
    uint32_t *bucket = bucket_of(index, hash_of(index, removed));
    uint32_t link = *bucket, next = link_of(index, removed);
    index->count--;
    if (link == item + 1) {
        *bucket = next;
        return;
    }
    for (;;) {
        SELKIE_ASSERT(link != 0);
        unsigned char *before = item_of(index, link);
        link = link_of(index, before);
        if (link == item + 1) {
            link_to(index, before, next);
            return;
        }
    }
}
