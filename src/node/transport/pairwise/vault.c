#include "node/transport/pairwise/vault.h"

#include <sodium.h>

#include "node/core/state.h"

enum { VAULT_PAGE_SIZE = 4096, VAULT_BLOCK_MAX = 16 * VAULT_PAGE_SIZE };

/* Its slots fill whole pages, so that unlocking them affects no other memory. */
struct vault_block {
    struct list_link link;
    union vault_slot *slots;
    size_t size; /* of the slots */
    unsigned char memory[];
};

static size_t vault_block_size(size_t size) {
    return sizeof(struct vault_block) + VAULT_PAGE_SIZE + size;
}

/* Allocates a block, locks it, and adds its slots to the free list. Each block is twice as large as the last, up to a
 * limit. The allocation has a spare page, so that the slots can begin at a page boundary. A failure to lock is reported
 * only once. Without memory, nothing is added. */
static void add_vault_block(selkie_node *node) {
    struct vault *vault = &node->pairwise.vault;
    const struct vault_block *last = LIST_BACK(&vault->blocks, struct vault_block, link);
    const size_t size = last != NULL ? min_size(2 * last->size, VAULT_BLOCK_MAX) : VAULT_PAGE_SIZE;
    struct vault_block *block = node_allocate(node, vault_block_size(size));
    if (block == NULL) {
        return;
    }
    void *first_page = block->memory + (VAULT_PAGE_SIZE - (uintptr_t)block->memory % VAULT_PAGE_SIZE);
    *block = (struct vault_block){.slots = first_page, .size = size};
    list_append(&vault->blocks, &block->link);
    if (sodium_mlock(block->slots, size) != 0 && node->trust->is_locked) {
        node->trust->is_locked = false;
        problem_report(node, PROBLEM_NOT_LOCKED, NULL, NULL);
    }
    for (size_t i = 0; i < size / sizeof *block->slots; i++) {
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
        (void)sodium_munlock(block->slots, block->size);
        node_release(node, block, vault_block_size(block->size));
    }
    *vault = (struct vault){0};
}
