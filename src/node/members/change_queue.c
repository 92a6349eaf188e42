#include "node/members/change_queue.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

enum { INITIAL_CAPACITY = 16 };

/* Makes room for one more change at the end of the queue. If the array is full, this moves the queued changes to its
 * start, and grows it unless that frees at least half of it. Returns false if there is no memory. */
static bool reserve_change(selkie_node *node) {
    struct change_queue *changes = &node->changes;
    if (changes->end < changes->capacity) {
        return true;
    }
    if (changes->first < changes->capacity / 2 || changes->capacity == 0) {
        struct change *items = node_grow_array(node, changes->items, &changes->capacity, sizeof *items,
                                               changes->capacity, INITIAL_CAPACITY);
        if (items == NULL) {
            return false;
        }
        changes->items = items;
    }
    size_t count = changes->end - changes->first;
    memmove(changes->items, changes->items + changes->first, count * sizeof *changes->items);
    changes->first = 0;
    changes->end = count;
    return true;
}

static void free_item(selkie_node *node, const struct change *item) {
    node_release(node, item->strings, item->strings_size);
}

void change_queue_note_gap(selkie_node *node) {
    problem_report(node, PROBLEM_MEMORY, NULL, "membership notifications are delayed");
    node->changes.has_gaps = true;
    node_lower_deadline(node, DEADLINE_CHANGES, node->now + CHANGE_QUEUE_RETRY_US);
}

bool change_queue_has_reader(const selkie_node *node) {
    return node->host.changed != NULL || node->rows.follower != NULL;
}

bool change_queue_append(selkie_node *node, enum selkie_node_change change, const struct selkie_node_member *member) {
    if (!change_queue_has_reader(node)) {
        return true;
    }
    struct change item = {.change = change};
    /* Without a buffer, this call only measures the strings. */
    item.strings_size = selkie_node_copy_member(&item.member, member, NULL, 0);
    item.strings = reserve_change(node) ? node_allocate(node, item.strings_size) : NULL;
    if (item.strings == NULL) {
        return false;
    }
    (void)selkie_node_copy_member(&item.member, member, item.strings, item.strings_size);
    SELKIE_ASSERT(node->changes.first <= node->changes.end && node->changes.end < node->changes.capacity);
    node->changes.items[node->changes.end++] = item;
    return true;
}

struct change *change_queue_peek(const selkie_node *node) {
    return node->changes.first != node->changes.end ? &node->changes.items[node->changes.first] : NULL;
}

bool change_queue_deliver(selkie_node *node) {
    struct change_queue *changes = &node->changes;
    if (changes->first == changes->end) {
        return false;
    }
    struct change item = changes->items[changes->first++]; /* a copy: the callback may add more */
    if (changes->first == changes->end) {
        changes->first = changes->end = 0;
    }
    if (node->host.changed != NULL) {
        node->host.changed(node->host.ctx, item.change, &item.member);
    }
    free_item(node, &item);
    return true;
}

void change_queue_free(selkie_node *node) {
    struct change_queue *changes = &node->changes;
    for (; changes->first < changes->end; changes->first++) {
        free_item(node, &changes->items[changes->first]);
    }
    node_release(node, changes->items, changes->capacity * sizeof *changes->items);
}
