/* Replaces the vault of session keys. Its pages come from libsodium, and a VM snapshot (vm.h) has only what the node
 * gets from its allocator. */
#include "node/transport/pairwise/vault.h"

#include <string.h>

#include "node/core/state.h"
#include "wrap.h"

WRAP(union vault_slot *, vault_take, selkie_node *node) {
    return node_allocate(node, sizeof(union vault_slot));
}

WRAP(void, vault_return, selkie_node *node, union vault_slot *slot) {
    memset(slot, 0, sizeof *slot);
    node_release(node, slot, sizeof *slot);
}
