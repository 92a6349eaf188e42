/* An intrusive hash table with chaining. All zeros is an empty table. No operation fails: if there is no memory for
 * more buckets, the chains get longer. `allocator` is the same in all calls; NULL is that of the C library.
 *
 * The caller hashes the keys and compares them. The low bits of a hash select the bucket. If anyone but a member of the
 * cluster can choose the keys, the hash needs a secret, as in SipHash: otherwise all keys could fall into one bucket. */
#ifndef SELKIE_BASE_HASH_TABLE_H
#define SELKIE_BASE_HASH_TABLE_H

#include "base/allocator.h"
#include "base/container.h"

enum { HASH_TABLE_MIN_CAPACITY = 16 };

struct hash_link {
    struct hash_link *next; /* in its bucket */
    uint64_t hash;
};

struct hash_table {
    struct hash_link **buckets;
    struct hash_link *only_bucket; /* while there are no others */
    size_t capacity;               /* of `buckets`: 0 or a power of two */
    size_t count;
};

/* Declares `item`, and visits the items with this hash, in any order. The body must not change the table and go on. */
/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is declared */
#define HASH_TABLE_EACH_MATCH(item, table, hash, type, field)                                                          \
    for (type *item = CONTAINER_OF(hash_table_find(table, hash), type, field); item != NULL;                           \
         item = CONTAINER_OF(hash_table_find_next(&item->field), type, field))
/* NOLINTEND(bugprone-macro-parentheses) */

/* Returns the first link in the bucket of this hash. It may have another hash. */
static inline struct hash_link *hash_table_chain(const struct hash_table *table, uint64_t hash) {
    return table->capacity > 0 ? table->buckets[hash & (table->capacity - 1)] : table->only_bucket;
}

static inline struct hash_link **hash_table_bucket(struct hash_table *table, uint64_t hash) {
    return table->capacity > 0 ? &table->buckets[hash & (table->capacity - 1)] : &table->only_bucket;
}

static inline struct hash_link *hash_chain_find(struct hash_link *link, uint64_t hash) {
    while (link != NULL && link->hash != hash) {
        link = link->next;
    }
    return link;
}

/* These return the first link with this hash, and the next link with the same hash, or NULL. */
static inline struct hash_link *hash_table_find(const struct hash_table *table, uint64_t hash) {
    return hash_chain_find(hash_table_chain(table, hash), hash);
}

static inline struct hash_link *hash_table_find_next(const struct hash_link *link) {
    return hash_chain_find(link->next, link->hash);
}

/* Iterates over all links, in any order. Pass NULL to start. Returns NULL at the end. */
static inline struct hash_link *hash_table_next(const struct hash_table *table, const struct hash_link *link) {
    struct hash_link *next = link != NULL ? link->next : table->only_bucket;
    size_t index = link != NULL ? (size_t)(link->hash & (table->capacity - 1)) + 1 : 0;
    for (; next == NULL && index < table->capacity; index++) {
        next = table->buckets[index];
    }
    return next;
}

/* Empties the table and frees its buckets. It does not touch the items. */
static inline void hash_table_free(struct hash_table *table, const struct selkie_allocator *allocator) {
    const struct selkie_allocator memory = allocator_or_default(allocator);
    if (table->buckets != NULL) {
        memory.resize(memory.ctx, table->buckets, table->capacity * sizeof(struct hash_link *), 0);
    }
    *table = (struct hash_table){0};
}

static inline void hash_table_link(struct hash_table *table, struct hash_link *link) {
    struct hash_link **bucket = hash_table_bucket(table, link->hash);
    link->next = *bucket;
    *bucket = link;
    table->count++;
}

static inline void hash_table_resize(struct hash_table *table, size_t capacity,
                                     const struct selkie_allocator *allocator) {
    const struct selkie_allocator memory = allocator_or_default(allocator);
    struct hash_table resized = {.capacity = capacity};
    resized.buckets = memory.resize(memory.ctx, NULL, 0, capacity * sizeof(struct hash_link *));
    if (resized.buckets == NULL) {
        return;
    }
    for (size_t i = 0; i < capacity; i++) {
        resized.buckets[i] = NULL;
    }
    for (struct hash_link *link = hash_table_next(table, NULL), *next; link != NULL; link = next) {
        next = hash_table_next(table, link);
        hash_table_link(&resized, link);
    }
    hash_table_free(table, allocator);
    *table = resized;
}

static inline void hash_table_add(struct hash_table *table, struct hash_link *link, uint64_t hash,
                                  const struct selkie_allocator *allocator) {
    if (table->count >= table->capacity) {
        hash_table_resize(table, table->capacity > 0 ? 2 * table->capacity : HASH_TABLE_MIN_CAPACITY, allocator);
    }
    link->hash = hash;
    hash_table_link(table, link);
}

static inline void hash_table_remove(struct hash_table *table, const struct hash_link *link,
                                     const struct selkie_allocator *allocator) {
    struct hash_link **at = hash_table_bucket(table, link->hash);
    while (*at != link) { /* NOLINT(clang-analyzer-core.NullDereference): the link is in the table */
        at = &(*at)->next;
    }
    *at = link->next;
    table->count--;
    if (table->capacity > HASH_TABLE_MIN_CAPACITY && table->count < table->capacity / 4) {
        hash_table_resize(table, table->capacity / 2, allocator);
    }
}

#endif
