/* The order of a binary min-heap, for items that the caller stores at the indexes 0 to count - 1. Index 0 is the first.
 *
 * To add an item, append it and call heap_fix for its index. To remove an item, move the last item to its index, and
 * call heap_fix for that index. */
#ifndef SELKIE_BASE_HEAP_H
#define SELKIE_BASE_HEAP_H

#include <stdbool.h>
#include <stddef.h>

#include "base/inline.h"

typedef bool heap_is_before(const void *items, size_t one, size_t other);
typedef void heap_swap(void *items, size_t one, size_t other);

/* Moves the item at `index` up or down to its place. Does nothing if `index` is `count`. */
static INLINE void heap_fix(void *items, size_t count, size_t index, heap_is_before *is_before, heap_swap *swap) {
    while (index > 0 && index < count && is_before(items, index, (index - 1) / 2)) {
        swap(items, index, (index - 1) / 2);
        index = (index - 1) / 2;
    }
    for (size_t child = 2 * index + 1; child < count; child = 2 * index + 1) {
        if (child + 1 < count && is_before(items, child + 1, child)) {
            child++;
        }
        if (!is_before(items, child, index)) {
            break;
        }
        swap(items, index, child);
        index = child;
    }
}

#endif
