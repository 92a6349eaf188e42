#include "node/messages/owner_changes.h"

#include "node/core/state.h"
#include "node/messages/candidates.h"

static void warn_if_id_is_ignored(selkie_node *node) {
    const struct selkie_node_member self = {.tags = tags_read(node->tags.data, node->tags.size).tags};
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (candidate_id_of(&self) != NULL && selkie_next(node->engine, &cursor, &member)) {
        size_t size;
        const void *data = selkie_member_data(node->engine, member.identity, &size);
        if (data != NULL && !tags_know_requests(data, size)) {
            const struct selkie_inet address = node_identity_of(&member);
            problem_report(node, PROBLEM_OWNER_ID, &address, "it disagrees about owners until it has version 0.3");
            return;
        }
    }
}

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
    warn_if_id_is_ignored(node);
    if (is_due) {
        node->host.owners_changed(node->host.ctx);
    }
    return is_due;
}
