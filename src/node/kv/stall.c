#include "node/kv/stall.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/kv/store.h"

#define KV_STALL_RETRY_US SELKIE_S(10)
#define KV_STALL_MARGIN_US SELKIE_S(2) /* for the retry, so that the status does not flap */
#define KV_STALL_US_PER_BYTE 10        /* retries in vain cost the parent at most 100 KB/s */

/* Enters the stalled state, and counts the refused bytes, which set the pause before the retry. Reports only the first
 * refusal since the last retry. */
void kv_stall_refuse(selkie_node *node, struct kv_link *link, const struct kv_update *update) {
    struct kv_stall *stall = &node->kv->stall;
    if (stall->refused_bytes == 0) {
        const bool lacks_certificate = update->signature.bytes != NULL && update->signature.signer == NULL;
        char details[160];
        snprintf(details, sizeof details,
                 "it %s its limit of %" PRIu64 " bytes. Delete entries, or raise the size of the store",
                 lacks_certificate ? "has too many certificates for" : "is at twice", node->kv->limit);
        problem_report(node, PROBLEM_KV_STALL, NULL, details);
        stall->refused_at = node->now;
    }
    if (!stall->is_stalled) {
        *stall = (struct kv_stall){.is_stalled = true, .refused_at = node->now};
        kv_topology_review_soon(node);
    }
    stall->refused_from = link->peer;
    stall->refused_bytes += update->key_size + update->value_size;
    link->session.is_stalled = true; /* the link stays open, because deletes can make space */
}

/* Reopens the links on which we have refused updates, so that the neighbours send them again. The pause before that
 * grows with the refused bytes, unless a value was removed or has shrunk meanwhile. */
static void retry_when_due(selkie_node *node) {
    struct kv_stall *stall = &node->kv->stall;
    const struct kv_links *links = &node->kv->links;
    const uint64_t pause_us = stall->may_have_room ? 0 : stall->refused_bytes * KV_STALL_US_PER_BYTE;
    if (!kv_due_or_wake_at(node, stall->refused_at + max_u64(pause_us, KV_STALL_RETRY_US))) {
        return;
    }
    for (unsigned i = 0; i < links->count; i++) {
        if (links->all[i]->session.is_stalled) {
            kv_link_break(node, links->all[i], 0);
        }
    }
    stall->refused_bytes = 0;
    stall->may_have_room = false;
}

/* Ends the stall once no update has been refused for longer than a retry takes. Reports it if we may still lack the
 * refused entries. */
static void end_stall_when_due(selkie_node *node) {
    struct kv_stall *stall = &node->kv->stall;
    if (!kv_due_or_wake_at(node, stall->refused_at + KV_STALL_RETRY_US + KV_STALL_MARGIN_US)) {
        return;
    }
    /* The refusals may have stopped only because their sender is gone. We then still lack its entries. */
    const bool is_sender_gone = kv_link_find(node, &stall->refused_from) == NULL;
    if (kv_is_synced(node) && is_sender_gone && !kv_has_compared_with_whole_store(node)) {
        problem_report(node, PROBLEM_KV_CUT_SHORT, NULL, "it has refused entries of a member that is gone");
    }
    *stall = (struct kv_stall){0};
    kv_topology_review_soon(node);
    kv_log(node, SELKIE_LOG_INFO, "the key-value store no longer refuses the writes of other members");
}

void kv_stall_run(selkie_node *node) {
    const struct kv_links *links = &node->kv->links;
    if (!node->kv->stall.is_stalled) {
        return;
    }
    bool has_refused = false;
    for (unsigned i = 0; i < links->count; i++) {
        const struct kv_link *link = links->all[i];
        if (link->session.state != KV_LINK_OPEN || !kv_link_has_received(link, KV_CHECKED)) {
            return; /* wait until it has reconciled: it may still bring the deletes that we need */
        }
        if (link->session.is_stalled) {
            has_refused = true;
        }
    }
    if (has_refused) {
        retry_when_due(node);
    } else {
        end_stall_when_due(node);
    }
}
