/* A sorted array of pointers. Readers walk it and resume by key. Among 10,000 items, an insertion takes a
 * microsecond. */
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

/* Returns the index of the first item that is at or after the key (SORTED_AT), or after it (SORTED_AFTER). `items` is
 * any array of pointers. */
static inline size_t sorted_search(const void *items, size_t count, sorted_order *order, const void *key,
                                   enum sorted_side side) {
    const int lowest_order = side == SORTED_AT ? 0 : 1;
    size_t low = 0, high = count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (order(((void *const *)items)[middle], key) < lowest_order) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static inline void *sorted_find(const struct sorted *array, sorted_order *order, const void *key) {
    const size_t index = sorted_search(array->items, array->count, order, key, SORTED_AT);
    if (index >= array->count || order(array->items[index], key) != 0) {
        return NULL;
    }
    return array->items[index];
}

static inline void sorted_insert(struct sorted *array, sorted_order *order, const void *key, const void *item) {
    const size_t index = sorted_search(array->items, array->count, order, key, SORTED_AFTER);
    array->items = memory_for_one_more(array->items, array->count, &array->capacity, sizeof item);
    memmove(array->items + index + 1, array->items + index, (array->count - index) * sizeof item);
    array->items[index] = (void *)item;
    array->count++;
}

/* Returns the index of an item that is in the array. Several items may have the key. */
static inline size_t sorted_index_of(const struct sorted *array, sorted_order *order, const void *key,
                                     const void *item) {
    size_t index = sorted_search(array->items, array->count, order, key, SORTED_AT);
    while (index < array->count && array->items[index] != item) {
        SELKIE_ASSERT(order(array->items[index], key) == 0);
        index++;
    }
    SELKIE_ASSERT(index < array->count);
    return index;
}

static inline void sorted_remove(struct sorted *array, sorted_order *order, const void *key, const void *item) {
    const size_t index = sorted_index_of(array, order, key, item);
    array->count--;
    memmove(array->items + index, array->items + index + 1, (array->count - index) * sizeof item);
}

/* Puts `successor` in the slot of `item`. Both have the key. */
static inline void sorted_exchange(struct sorted *array, sorted_order *order, const void *key, const void *item,
                                   void *successor) {
    array->items[sorted_index_of(array, order, key, item)] = successor;
}

static inline void sorted_reserve(struct sorted *array, size_t count) {
    while (array->capacity < count) {
        array->items = memory_for_one_more(array->items, array->capacity, &array->capacity, sizeof(void *));
    }
}

/* Replaces all items that have the key. `items` is an array of pointers to items with that key. */
static inline void sorted_replace(struct sorted *array, sorted_order *order, const void *key, const void *items,
                                  size_t count) {
    const size_t first = sorted_search(array->items, array->count, order, key, SORTED_AT);
    const size_t end = sorted_search(array->items, array->count, order, key, SORTED_AFTER);
    const size_t later_count = array->count - end;
    sorted_reserve(array, first + count + later_count);
    if (later_count > 0 && first + count != end) {
        memmove(array->items + first + count, array->items + end, later_count * sizeof(void *));
    }
    if (count > 0) {
        memcpy(array->items + first, items, count * sizeof(void *));
    }
    array->count = first + count + later_count;
}

/* Inserts sorted items, each of which is its own key. It begins with the last, so that each item of the array moves at
 * most once: by the number of new items that come before it. */
static inline void sorted_insert_all(struct sorted *array, sorted_order *order, void *const *items, size_t count) {
    size_t end = array->count; /* of the items that have not moved */
    sorted_reserve(array, array->count + count);
    array->count += count;
    for (size_t left = count; left > 0; left--) {
        const size_t index = sorted_search(array->items, end, order, items[left - 1], SORTED_AFTER);
        memmove(array->items + index + left, array->items + index, (end - index) * sizeof(void *));
        array->items[index + left - 1] = items[left - 1];
        end = index;
    }
}

/* Removes sorted items, each of which is its own key. No two may be equal in the order. Each run of items between two
 * removed ones moves once: by the number of removed items before it. */
static inline void sorted_remove_all(struct sorted *array, sorted_order *order, void *const *items, size_t count) {
    size_t first = 0; /* of the items that have not moved */
    for (size_t done = 0; done <= count; done++) {
        size_t end = array->count;
        if (done < count) {
            end = first + sorted_search(array->items + first, array->count - first, order, items[done], SORTED_AT);
            SELKIE_ASSERT(end < array->count && array->items[end] == items[done]);
        }
        if (done > 0) {
            memmove(array->items + first - done, array->items + first, (end - first) * sizeof(void *));
        }
        first = end + 1;
    }
    array->count -= count;
}

#endif
