/* The calls of selkie/kv.h that change the node. kv/access.c has those that read it. */
#include "selkie/node.h"

#include "node/call.h"
#include "node/kv/access.h"
#include "node/kv/file_loader.h"
#include "node/kv/store.h"

int selkie_node_kv_set(selkie_node *node, const struct selkie_kv_entry *entry) {
    return call_end(node, kv_set_entry(call_begin(node), entry));
}

int selkie_node_kv_delete(selkie_node *node, const char *key, bool is_ephemeral) {
    return call_end(node, kv_delete_entry(call_begin(node), key, is_ephemeral, false));
}

int selkie_node_kv_delete_reserved(selkie_node *node, const char *key, bool is_ephemeral) {
    return call_end(node, kv_delete_entry(call_begin(node), key, is_ephemeral, true));
}

int selkie_node_kv_wait(selkie_node *node, uint64_t timeout_us, uint64_t *id) {
    return selkie_node_kv_wait_disks(node, 0, timeout_us, id);
}

int selkie_node_kv_wait_disks(selkie_node *node, uint32_t disks, uint64_t timeout_us, uint64_t *id) {
    if (node->kv == NULL) {
        return SELKIE_NODE_E_NO_KV;
    }
    return call_end(node, kv_waits_add(call_begin(node), disks, timeout_us, id));
}

int selkie_node_kv_merge(selkie_node *node, const void *bytes, size_t size, bool any_cluster,
                         enum selkie_kv_file *state) {
    if (node->kv == NULL) {
        return SELKIE_NODE_E_NO_KV;
    }
    return call_end(node, kv_file_merge(call_begin(node), bytes, size, any_cluster, state));
}

void selkie_node_kv_written(selkie_node *node, const char *why) {
    if (node->kv != NULL) {
        kv_file_written(call_begin(node), why);
        call_end(node, 0);
    }
}

/* The following calls promise not to deliver anything to the host, so they do without call_begin and call_end. */

static selkie_node *read_host_clock(selkie_node *node) {
    if (node->depth == 0) {
        node->now = selkie_node_now(node);
    }
    return node;
}

int selkie_node_kv_load(selkie_node *node, const void *bytes, size_t size, enum selkie_kv_file *state) {
    return node->kv != NULL ? kv_file_load(read_host_clock(node), bytes, size, state) : SELKIE_NODE_E_NO_KV;
}

void selkie_node_kv_set_aside(selkie_node *node, bool is_aside) {
    if (node->kv != NULL) {
        kv_file_set_aside(read_host_clock(node), is_aside);
    }
}

void selkie_node_kv_drain(selkie_node *node, void (*write)(void *ctx, const struct selkie_kv_write *write), void *ctx) {
    if (node->kv != NULL) {
        kv_file_drain(read_host_clock(node), write, ctx);
    }
}
