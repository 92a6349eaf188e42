/* An intrusive search tree: a treap (Seidel and Aragon, 1996). No operation allocates memory, so none can fail, and
 * each takes logarithmic time. A node's priority is a hash of its address, which takes no space and which peers cannot
 * choose. Keys are unique. */
#ifndef SELKIE_NODE_KV_TREE_H
#define SELKIE_NODE_KV_TREE_H

#include <stddef.h>
#include <stdint.h>

struct kv_tree {
    struct kv_tree *children[2]; /* lower keys, higher keys */
};

/* The finalizer of splitmix64. It is part of the protocol, because digests use it. */
static inline uint64_t kv_mix(uint64_t x) {
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

static inline int kv_compare(uint64_t one, uint64_t other) {
    return (one > other) - (one < other);
}

/* Compares a key with the key of a node, like strcmp. */
typedef int kv_order(const void *key, const struct kv_tree *node);

/* `key` is the key of the node. */
void kv_tree_insert(struct kv_tree **root, struct kv_tree *node, const void *key, kv_order *order);
void kv_tree_remove(struct kv_tree **root, struct kv_tree *node, const void *key, kv_order *order);

/* These return NULL if there is no such node. */
struct kv_tree *kv_tree_find(struct kv_tree *root, const void *key, kv_order *order);
struct kv_tree *kv_tree_after(struct kv_tree *root, const void *key, kv_order *order);
struct kv_tree *kv_tree_first(struct kv_tree *root);

/* Removes the first node in amortised constant time, for freeing a tree. The rest is no longer balanced. */
struct kv_tree *kv_tree_dismantle(struct kv_tree **root);

#endif
