#include "node/members/name_index.h"

#include "base/fnv.h"
#include "base/panic.h"
#include "node/core/state.h"

static struct name_entry *entry_at(const selkie_node *node, uint32_t slot) {
    SELKIE_ASSERT(slot < node->slots.capacity);
    return &node->slots.items[slot].name;
}

static uint32_t *head_of(const selkie_node *node, uint32_t hash) {
    return &entry_at(node, hash % node->name_index.bucket_count)->head;
}

static void link_entry(selkie_node *node, uint32_t slot) {
    uint32_t *head = head_of(node, entry_at(node, slot)->hash);
    entry_at(node, slot)->next = *head;
    *head = slot + 1;
}

static void rehash(selkie_node *node) {
    node->name_index.bucket_count = node->slots.capacity;
    for (uint32_t slot = 0; slot < node->slots.capacity; slot++) {
        entry_at(node, slot)->head = 0;
    }
    for (uint32_t slot = 0; slot < node->slots.capacity; slot++) {
        if (entry_at(node, slot)->hash != 0) {
            link_entry(node, slot);
        }
    }
}

uint32_t name_index_hash(const char *name) {
    uint32_t hash = fnv_add_string(FNV_INIT, name);
    return hash != 0 ? hash : 1;
}

uint32_t name_index_hash_of(const selkie_node *node, uint32_t slot) {
    return slot < node->slots.capacity ? entry_at(node, slot)->hash : 0;
}

void name_index_remove(selkie_node *node, uint32_t slot) {
    uint32_t hash = name_index_hash_of(node, slot);
    if (hash == 0) {
        return;
    }
    uint32_t *link = head_of(node, hash);
    while (*link != slot + 1) {
        SELKIE_ASSERT(*link != 0); /* a member with a name is in the chain of that name */
        link = &entry_at(node, *link - 1)->next;
    }
    *link = entry_at(node, slot)->next;
    entry_at(node, slot)->hash = 0;
}

void name_index_update(selkie_node *node, const struct selkie_member *member) {
    const char *name = history_name(node, member);
    if (slots_reserve(node, member->slot) == NULL) {
        return;
    }
    if (node->name_index.bucket_count != node->slots.capacity) {
        rehash(node);
    }
    name_index_remove(node, member->slot);
    if (name[0] != '\0') {
        entry_at(node, member->slot)->hash = name_index_hash(name);
        link_entry(node, member->slot);
    }
}

uint32_t name_index_next(const selkie_node *node, uint32_t hash, uint32_t link) {
    if (node->name_index.bucket_count == 0) {
        return 0;
    }
    do {
        link = link == 0 ? *head_of(node, hash) : entry_at(node, link - 1)->next;
    } while (link != 0 && entry_at(node, link - 1)->hash != hash);
    return link;
}
