#include "node/members/slots.h"

#include "node/core/state.h"

enum { INITIAL_CAPACITY = 64 };

struct member_slot *slots_find(const selkie_node *node, uint32_t slot) {
    return slot < node->slots.capacity ? &node->slots.items[slot] : NULL;
}

struct member_slot *slots_reserve(selkie_node *node, uint32_t slot) {
    struct slots *slots = &node->slots;
    struct member_slot *items =
        node_grow_array(node, slots->items, &slots->capacity, sizeof *items, slot, INITIAL_CAPACITY);
    if (items == NULL) {
        return NULL;
    }
    slots->items = items;
    return &items[slot];
}

void slots_free(selkie_node *node) {
    node_release(node, node->slots.items, node->slots.capacity * sizeof *node->slots.items);
}
