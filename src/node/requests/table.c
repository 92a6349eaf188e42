#include "node/requests/table.h"

#include "base/panic.h"
#include "node/core/state.h"

enum { REQUEST_TABLE_MIN = 16 };

/* ---- The heap ---- */

static void place_entry(struct request_table *table, struct request_entry *entry, size_t index) {
    table->heap[index] = entry;
    entry->index = index;
}

/* Moves an entry from this index up or down to its place. */
static void sift_entry(struct request_table *table, struct request_entry *entry, size_t index) {
    while (index > 0 && entry->due < table->heap[(index - 1) / 2]->due) {
        place_entry(table, table->heap[(index - 1) / 2], index);
        index = (index - 1) / 2;
    }
    for (size_t child; (child = 2 * index + 1) < table->count; index = child) {
        child += child + 1 < table->count && table->heap[child + 1]->due < table->heap[child]->due;
        if (table->heap[child]->due >= entry->due) {
            break;
        }
        place_entry(table, table->heap[child], index);
    }
    place_entry(table, entry, index);
}

void request_table_set_due(struct request_table *table, struct request_entry *entry, uint64_t due) {
    entry->due = due;
    sift_entry(table, entry, entry->index);
}

struct request_entry *request_table_first(const struct request_table *table) {
    return table->count > 0 ? table->heap[0] : NULL;
}

uint64_t request_table_first_due(const struct request_table *table) {
    return table->count > 0 ? table->heap[0]->due : NEVER;
}

/* ---- The hash table ---- */

static struct request_entry **bucket_for_id(const struct request_table *table, uint64_t id) {
    return &table->buckets[id & (table->capacity - 1)];
}

static void link_entry(const struct request_table *table, struct request_entry *entry) {
    entry->next = *bucket_for_id(table, entry->id);
    *bucket_for_id(table, entry->id) = entry;
}

struct request_entry *request_table_find(const struct request_table *table, uint64_t id) {
    struct request_entry *entry = table->count > 0 ? *bucket_for_id(table, id) : NULL;
    while (entry != NULL && entry->id != id) {
        entry = entry->next;
    }
    return entry;
}

/* ---- Both ---- */

static size_t bytes_for_capacity(size_t capacity) {
    return 2 * capacity * sizeof(struct request_entry *);
}

static bool resize_requests(selkie_node *node, struct request_table *table, size_t capacity) {
    struct request_entry **memory = node_allocate(node, bytes_for_capacity(capacity));
    if (memory == NULL) {
        return false;
    }
    memset(memory, 0, bytes_for_capacity(capacity));
    const struct request_table old = *table;
    *table = (struct request_table){memory, memory + capacity, old.count, capacity};
    for (size_t i = 0; i < old.count; i++) {
        table->heap[i] = old.heap[i];
        link_entry(table, old.heap[i]);
    }
    node_release(node, old.heap, bytes_for_capacity(old.capacity));
    return true;
}

bool request_table_add(selkie_node *node, struct request_table *table, struct request_entry *entry) {
    if (table->count == table->capacity &&
        !resize_requests(node, table, table->capacity > 0 ? 2 * table->capacity : REQUEST_TABLE_MIN)) {
        return false;
    }
    link_entry(table, entry);
    sift_entry(table, entry, table->count++);
    return true;
}

void request_table_remove(selkie_node *node, struct request_table *table, const struct request_entry *entry) {
    SELKIE_ASSERT(entry->index < table->count && table->heap[entry->index] == entry);
    struct request_entry **at = bucket_for_id(table, entry->id);
    while (*at != entry) {
        at = &(*at)->next;
    }
    *at = entry->next;
    struct request_entry *last = table->heap[--table->count];
    if (last != entry) {
        sift_entry(table, last, entry->index);
    }
    if (table->capacity > REQUEST_TABLE_MIN && table->count < table->capacity / 4) {
        (void)resize_requests(node, table, table->capacity / 2); /* without memory it stays larger */
    }
}

void request_table_free(selkie_node *node, struct request_table *table) {
    SELKIE_ASSERT(table->count == 0);
    node_release(node, table->heap, bytes_for_capacity(table->capacity));
}
