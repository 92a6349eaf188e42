#include "node/members/peer_list.h"

#include "node/core/state.h"

struct peer_labels *peer_labels_new(selkie_node *node, const struct selkie_node_member *member, bool has_data) {
    const size_t strings_size = selkie_node_copy_member(NULL, member, NULL, 0);
    struct peer_labels *labels = node_allocate(node, sizeof *labels + strings_size);
    if (labels == NULL) {
        return NULL;
    }
    struct selkie_node_member copy;
    (void)selkie_node_copy_member(&copy, member, labels->strings, strings_size);
    /* Assigning a whole struct would write its padding, in which the strings begin. */
    labels->size = sizeof *labels + strings_size;
    labels->name = copy.name;
    labels->tags = copy.tags;
    labels->services = copy.services;
    labels->certified_name = copy.certified_name;
    labels->has_data = has_data;
    return labels;
}

void peer_labels_free(selkie_node *node, struct peer_labels *labels) {
    if (labels != NULL) {
        node_release(node, labels, labels->size);
    }
}

void peer_list_set(selkie_node *node, uint32_t slot, struct peer_labels *labels) {
    struct member_slot *state = slots_find(node, slot);
    peer_labels_free(node, state->peer_labels);
    state->peer_labels = labels;
}

struct peer_labels *peer_list_find(const selkie_node *node, uint32_t slot) {
    const struct member_slot *state = slots_find(node, slot);
    return state != NULL ? state->peer_labels : NULL;
}

void peer_list_free(selkie_node *node) {
    for (uint32_t slot = 0; slot < node->slots.capacity; slot++) {
        peer_list_set(node, slot, NULL);
    }
}
