#include "node/requests/table.h"

#include "base/heap.h"
#include "base/panic.h"
#include "node/core/state.h"

enum { HEAP_CAPACITY_MIN = 16 };

static bool is_due_earlier(const void *items, size_t one, size_t other) {
    struct request_entry *const *heap = items;
    return heap[one]->due < heap[other]->due;
}

static void swap_entries(void *items, size_t one, size_t other) {
    struct request_entry **heap = items, *entry = heap[one];
    heap[one] = heap[other];
    heap[other] = entry;
    heap[one]->index = one;
    heap[other]->index = other;
}

static bool resize_heap(selkie_node *node, struct request_table *table, size_t capacity) {
    struct request_entry **heap = node_allocate(node, capacity * sizeof *heap);
    if (heap == NULL) {
        return false;
    }
    for (size_t i = 0; i < table->by_id.count; i++) {
        heap[i] = table->heap[i];
    }
    node_release(node, table->heap, table->heap_capacity * sizeof *heap);
    table->heap = heap;
    table->heap_capacity = capacity;
    return true;
}

void request_table_set_due(struct request_table *table, struct request_entry *entry, uint64_t due) {
    entry->due = due;
    heap_fix(table->heap, table->by_id.count, entry->index, is_due_earlier, swap_entries);
}

bool request_table_add(selkie_node *node, struct request_table *table, struct request_entry *entry, uint64_t id,
                       uint64_t due) {
    const size_t count = table->by_id.count;
    if (count == table->heap_capacity && !resize_heap(node, table, max_size(2 * count, HEAP_CAPACITY_MIN))) {
        return false;
    }
    hash_table_add(&table->by_id, &entry->by_id, id, &node->allocator);
    entry->index = count;
    table->heap[count] = entry;
    request_table_set_due(table, entry, due);
    return true;
}

/* The last entry of the heap takes the place of the removed one. The heap shrinks when it is less than a quarter
 * full. */
void request_table_remove(selkie_node *node, struct request_table *table, const struct request_entry *entry) {
    const size_t index = entry->index;
    SELKIE_ASSERT(index < table->by_id.count && table->heap[index] == entry);
    hash_table_remove(&table->by_id, &entry->by_id, &node->allocator);
    const size_t count = table->by_id.count;
    swap_entries(table->heap, index, count);
    heap_fix(table->heap, count, index, is_due_earlier, swap_entries);
    if (table->heap_capacity > HEAP_CAPACITY_MIN && count < table->heap_capacity / 4) {
        (void)resize_heap(node, table, table->heap_capacity / 2); /* without memory it stays larger */
    }
}

struct request_entry *request_table_find(const struct request_table *table, uint64_t id) {
    return CONTAINER_OF(hash_table_find(&table->by_id, id), struct request_entry, by_id);
}

struct request_entry *request_table_first(const struct request_table *table) {
    return table->by_id.count > 0 ? table->heap[0] : NULL;
}

uint64_t request_table_first_due(const struct request_table *table) {
    return table->by_id.count > 0 ? table->heap[0]->due : NEVER;
}

void request_table_free(selkie_node *node, struct request_table *table) {
    SELKIE_ASSERT(table->by_id.count == 0);
    hash_table_free(&table->by_id, &node->allocator);
    node_release(node, table->heap, table->heap_capacity * sizeof *table->heap);
}
