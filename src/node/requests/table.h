/* A set of open requests: a hash table by ID, and a binary heap by the time at which each is due. Each entry is
 * embedded in the struct of its request. IDs must be random or consecutive, because they are not hashed. */
#ifndef SELKIE_NODE_REQUESTS_TABLE_H
#define SELKIE_NODE_REQUESTS_TABLE_H

#include "base/hash_table.h"
#include "selkie/node.h"

struct request_entry {
    struct hash_link by_id; /* its hash is the ID */
    uint64_t due;
    size_t index; /* in the heap */
};

struct request_table {
    struct hash_table by_id;
    struct request_entry **heap;
    size_t heap_capacity;
};

/* Returns false if out of memory. */
bool request_table_add(selkie_node *node, struct request_table *table, struct request_entry *entry, uint64_t id,
                       uint64_t due);
void request_table_remove(selkie_node *node, struct request_table *table, const struct request_entry *entry);
void request_table_set_due(struct request_table *table, struct request_entry *entry, uint64_t due);

/* Returns NULL if there is no such entry. */
struct request_entry *request_table_find(const struct request_table *table, uint64_t id);

/* Return the entry that is due first, and its time; NULL and UINT64_MAX if the table is empty. */
struct request_entry *request_table_first(const struct request_table *table);
uint64_t request_table_first_due(const struct request_table *table);

/* Frees an empty table. */
void request_table_free(selkie_node *node, struct request_table *table);

#endif
