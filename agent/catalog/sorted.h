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

/* Removes all items that have the key, and puts the `count` pointers of `items` in their place. The new items must have
 * that key too. */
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

/* Inserts several items, which must be sorted. Each item serves as its own key. The last item is inserted first, so
 * each item of the array moves at most once, straight to its final position. */
static inline void sorted_insert_all(struct sorted *array, sorted_order *order, void *const *items, size_t count) {
    size_t unmoved_end = array->count;
    sorted_reserve(array, array->count + count);
    array->count += count;
    for (size_t remaining = count; remaining > 0; remaining--) {
        const size_t index = sorted_search(array->items, unmoved_end, order, items[remaining - 1], SORTED_AFTER);
        memmove(array->items + index + remaining, array->items + index, (unmoved_end - index) * sizeof(void *));
        array->items[index + remaining - 1] = items[remaining - 1];
        unmoved_end = index;
    }
}

/* Removes several items, which must be sorted and must all differ in the order. Each item serves as its own key. A run
 * is a stretch of remaining items, up to the next removed item or the end of the array. Each run moves only once,
 * straight to its final position. */
static inline void sorted_remove_all(struct sorted *array, sorted_order *order, void *const *items, size_t count) {
    size_t run_first = 0;
    for (size_t removed_count = 0; removed_count <= count; removed_count++) {
        size_t run_end = array->count;
        if (removed_count < count) {
            run_end = run_first + sorted_search(array->items + run_first, array->count - run_first, order,
                                                items[removed_count], SORTED_AT);
            SELKIE_ASSERT(run_end < array->count && array->items[run_end] == items[removed_count]);
        }
        if (removed_count > 0) {
            memmove(array->items + run_first - removed_count, array->items + run_first,
                    (run_end - run_first) * sizeof(void *));
        }
        run_first = run_end + 1;
    }
    array->count -= count;
}

#endif
