/* A sorted array of pointers. Readers walk it and resume by key. Among 10,000 items, an insertion takes a microsecond. */
#ifndef SELKIE_AGENT_CATALOG_SORTED_H
#define SELKIE_AGENT_CATALOG_SORTED_H

#include "base/panic.h"
#include "cli/memory.h"

#include <string.h>

/* All zeros is empty. The owner frees `items`. */
struct sorted {
    void **items;
    size_t count, capacity;
};

typedef int sorted_order(const void *item, const void *key);

enum sorted_side { SORTED_AT, SORTED_AFTER };

/* Returns the index of the first item that is at or after the key, or after it. `items` is any array of pointers. */
static inline size_t sorted_search(const void *items, size_t count, sorted_order *order, const void *key,
                                   enum sorted_side side) {
    size_t low = 0, high = count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (order(((void *const *)items)[middle], key) < (int)side) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static inline void *sorted_find(const struct sorted *array, sorted_order *order, const void *key) {
    const size_t index = sorted_search(array->items, array->count, order, key, SORTED_AT);
    return index < array->count && order(array->items[index], key) == 0 ? array->items[index] : NULL;
}

static inline void sorted_insert(struct sorted *array, sorted_order *order, const void *key, const void *item) {
    const size_t index = sorted_search(array->items, array->count, order, key, SORTED_AFTER);
    array->items = memory_for_one_more(array->items, array->count, &array->capacity, sizeof item);
    memmove(array->items + index + 1, array->items + index, (array->count++ - index) * sizeof item);
    array->items[index] = (void *)item;
}

/* Several items may have the key. */
static inline void sorted_remove(struct sorted *array, sorted_order *order, const void *key, const void *item) {
    size_t index = sorted_search(array->items, array->count, order, key, SORTED_AT);
    while (index < array->count && array->items[index] != item) {
        SELKIE_ASSERT(order(array->items[index], key) == 0);
        index++;
    }
    SELKIE_ASSERT(index < array->count);
    memmove(array->items + index, array->items + index + 1, (--array->count - index) * sizeof item);
}

#endif
