#include "node/messages/owner_changes.h"

#include "node/core/state.h"
#include "node/messages/candidates.h"

/* This runs in every call. The engine's digest is cheap, and changes whenever a member or its data does. */
bool owner_changes_deliver(selkie_node *node) {
    struct messages *messages = &node->messages;
    uint64_t digest = selkie_view_digest(node->engine) + node_is_leaving(node);
    if (node_is_joining(node)) {
        messages->are_owners_reported = false;
        return false;
    }
    if (digest == messages->view_digest && messages->are_owners_reported) {
        return false;
    }
    uint64_t hash = node->host.owners_changed != NULL ? candidates_hash(node) : 0;
    bool is_due =
        node->host.owners_changed != NULL && (hash != messages->owners_hash || !messages->are_owners_reported);
    messages->view_digest = digest;
    messages->owners_hash = hash;
    messages->are_owners_reported = true;
    if (is_due) {
        node->host.owners_changed(node->host.ctx);
    }
    return is_due;
}
