#include "node/members/data_review.h"

#include "node/core/state.h"
#include "selkie/data_hooks.h"

#define RETRY_US SELKIE_MS(100) /* after a lack of memory */

static struct data_signer *signer_at(const selkie_node *node, const struct selkie_member *member) {
    return &slots_find(node, member->slot)->signer;
}

/* Irrefutably marks an identity as left, which makes this node renew its own. Each member does that for itself, so the
 * update is not spread. Returns false if there is no memory. */
static bool mark_as_left(selkie_node *node, struct selkie_inet identity) {
    const struct selkie_member update = {.struct_size = sizeof update,
                                         .identity = &identity,
                                         .incarnation = UINT16_MAX,
                                         .state = SELKIE_DOWN,
                                         .flags = SELKIE_LEFT};
    const int error = selkie_apply_many(node->engine, &update, 1, false);
    node_check(node, error);
    if (error == SELKIE_E_NO_MEMORY) {
        node_set_deadline(node, DEADLINE_SIGNED_DATA, RETRY_US);
    }
    return error != SELKIE_E_NO_MEMORY;
}

/* For data that has counted as unsigned so far, or whose authority is no longer trusted. */
static void verify_again(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_inet identity = node_identity_of(member);
    const bool was_signed = signer_at(node, member)->section_at != 0;
    const enum data_verdict verdict = signed_data_verify_held(node, member);
    if (verdict == DATA_REVOKED) {
        return;
    }
    const bool counts_as_unsigned = verdict == DATA_UNSIGNED && trust_accepts_unsigned(node);
    size_t size;
    if (verdict != DATA_VALID && !counts_as_unsigned && history_data(node, member, &size) != NULL) {
        changes_withdraw(node, member); /* while it still has its name */
        signed_data_forget(node, member);
    }
    if ((was_signed || !counts_as_unsigned) && selkie_member_data(node->engine, &identity, &size) != NULL) {
        (void)selkie_check_data(node->engine, &identity); /* which drops refused data, and notifies all modules */
    }
    changes_review(node, member);
}

/* P41.9 */
static void expel_if_revoked(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_inet identity = node_identity_of(member);
    struct signed_data data;
    if (signed_data_find(node, &identity, &data) && trust_recheck(node, &data.certificate) == CERTIFICATE_REVOKED) {
        signer_at(node, member)->is_revoked = true;
    }
    if (signed_data_is_revoked(node, member->slot) && !signer_at(node, member)->is_expelled) {
        const bool is_expelled = mark_as_left(node, identity);
        signer_at(node, member)->is_expelled = is_expelled;
    }
}

void data_review_member(selkie_node *node, const struct selkie_member *member) {
    const struct data_signer *signer = signer_at(node, member);
    if (signer->section_at == 0 || trust_find_authority(node, signer->authority) == NULL) {
        verify_again(node, member);
    }
    expel_if_revoked(node, member);
}

void data_review_all(selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    if (tags_sign_again(node) != 0) {
        node_set_deadline(node, DEADLINE_SIGNED_DATA, RETRY_US);
    }
    if (node_same_identity(&node->signing.disputed, node_self(node))) {
        (void)mark_as_left(node, *node_self(node));
    }
    while (selkie_next(node->engine, &cursor, &member)) {
        if (slots_reserve(node, member.slot) == NULL) {
            node_set_deadline(node, DEADLINE_SIGNED_DATA, RETRY_US);
        } else if (!selkie_inet_same_address(member.identity, node_self(node))) {
            data_review_member(node, &member);
        }
    }
}
