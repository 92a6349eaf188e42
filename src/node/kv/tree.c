#include "node/kv/tree.h"

#include "base/panic.h"

static uint64_t treap_priority(const struct kv_tree *node) {
    return kv_mix((uint64_t)(uintptr_t)node);
}

/* The node takes the place of the first node on its path that has a lower priority. The subtree there is split at the
 * key: the lower keys become the node's left subtree, and the higher keys its right subtree. */
void kv_tree_insert(struct kv_tree **root, struct kv_tree *node, const void *key, kv_order *order) {
    const uint64_t priority = treap_priority(node);
    while (*root != NULL && treap_priority(*root) > priority) {
        root = &(*root)->children[order(key, *root) > 0];
    }
    struct kv_tree *rest = *root;
    struct kv_tree **ends[2] = {&node->children[0], &node->children[1]}; /* where the next lower and higher part goes */
    while (rest != NULL) {
        const int side = order(key, rest) < 0;
        *ends[side] = rest;
        ends[side] = &rest->children[!side];
        rest = rest->children[!side];
    }
    *ends[0] = *ends[1] = NULL;
    *root = node;
}

/* The two subtrees of the node are merged in its place. At each step, the one whose root has the higher priority goes
 * on top, and the merge continues on its inner side. */
void kv_tree_remove(struct kv_tree **root, struct kv_tree *node, const void *key, kv_order *order) {
    while (*root != NULL && *root != node) {
        root = &(*root)->children[order(key, *root) > 0];
    }
    SELKIE_ASSERT(*root == node);
    struct kv_tree *parts[2] = {node->children[0], node->children[1]};
    while (parts[0] != NULL && parts[1] != NULL) {
        const int side = treap_priority(parts[1]) > treap_priority(parts[0]);
        *root = parts[side];
        root = &parts[side]->children[!side];
        parts[side] = *root;
    }
    *root = parts[0] != NULL ? parts[0] : parts[1];
}

struct kv_tree *kv_tree_find(struct kv_tree *root, const void *key, kv_order *order) {
    while (root != NULL) {
        const int side = order(key, root);
        if (side == 0) {
            break;
        }
        root = root->children[side > 0];
    }
    return root;
}

struct kv_tree *kv_tree_after(struct kv_tree *root, const void *key, kv_order *order) {
    struct kv_tree *found = NULL;
    while (root != NULL) {
        if (order(key, root) < 0) {
            found = root;
            root = root->children[0];
        } else {
            root = root->children[1];
        }
    }
    return found;
}

struct kv_tree *kv_tree_first(struct kv_tree *root) {
    while (root != NULL && root->children[0] != NULL) {
        root = root->children[0];
    }
    return root;
}

struct kv_tree *kv_tree_dismantle(struct kv_tree **root) {
    struct kv_tree *top = *root;
    if (top == NULL) {
        return NULL;
    }
    /* Rotate right until the first node is the root. */
    while (top->children[0] != NULL) {
        struct kv_tree *lower = top->children[0];
        top->children[0] = lower->children[1];
        lower->children[1] = top;
        top = lower;
    }
    *root = top->children[1];
    return top;
}
