#include "node/transport/pairwise/vault.h"

#include <sodium.h>

#include "node/core/state.h"

/* Each is one less than a power of two, so that libsodium's canary needs no further page. */
enum { FIRST_BLOCK_SLOTS = 63, BLOCK_SLOTS_MAX = 1023 };

struct vault_block {
    struct list_link link;
    union vault_slot *slots; /* in pages of their own, so that unlocking them affects no other memory */
    size_t slot_count;
};

/* Allocates a block, locks it, and adds its slots to the free list. Each block is twice as large as the last, up to a
 * limit. A failure to lock is reported only once. Without memory, nothing is added. */
static void add_vault_block(selkie_node *node) {
    struct vault *vault = &node->pairwise.vault;
    const struct vault_block *last = LIST_BACK(&vault->blocks, struct vault_block, link);
    const size_t count = last != NULL ? min_size(2 * last->slot_count + 1, BLOCK_SLOTS_MAX) : FIRST_BLOCK_SLOTS;
    const size_t size = count * sizeof(union vault_slot);
    struct vault_block *block = node_allocate(node, sizeof *block);
    union vault_slot *slots = block != NULL ? sodium_malloc(size) : NULL;
    if (slots == NULL) {
        node_release(node, block, sizeof *block);
        return;
    }
    *block = (struct vault_block){.slots = slots, .slot_count = count};
    list_append(&vault->blocks, &block->link);
    if (sodium_mlock(block->slots, size) != 0 && node->trust->is_locked) { /* sodium_malloc does not report this */
        node->trust->is_locked = false;
        problem_report(node, PROBLEM_NOT_LOCKED, NULL, NULL);
    }
    for (size_t i = 0; i < count; i++) {
        vault_return(node, &block->slots[i]);
    }
}

union vault_slot *vault_take(selkie_node *node) {
    struct vault *vault = &node->pairwise.vault;
    if (vault->first_free == NULL) {
        add_vault_block(node);
    }
    union vault_slot *slot = vault->first_free;
    if (slot != NULL) {
        vault->first_free = slot->next_free;
    }
    return slot;
}

void vault_return(selkie_node *node, union vault_slot *slot) {
    sodium_memzero(slot, sizeof *slot);
    slot->next_free = node->pairwise.vault.first_free;
    node->pairwise.vault.first_free = slot;
}

void vault_free(selkie_node *node) {
    struct vault *vault = &node->pairwise.vault;
    LIST_EACH_SAFE (block, &vault->blocks, struct vault_block, link) {
        sodium_free(block->slots);
        node_release(node, block, sizeof *block);
    }
    *vault = (struct vault){0};
}
