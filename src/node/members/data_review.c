#include "node/members/data_review.h"

#include "node/core/state.h"
#include "selkie/data_hooks.h"

#define RETRY_US SELKIE_MS(100) /* after a lack of memory */
#define GRACE_US SELKIE_S(2)
#define ASK_EVERY_US SELKIE_MS(250)

static struct data_signer *signer_at(const selkie_node *node, const struct selkie_member *member) {
    return &slots_find(node, member->slot)->signer;
}

/* Returns false, and repeats the review later, if the engine has lacked memory. */
static bool check_memory(selkie_node *node, int error) {
    node_check(node, error);
    if (error == SELKIE_E_NO_MEMORY) {
        node_set_deadline(node, DEADLINE_SIGNED_DATA, RETRY_US);
    }
    return error != SELKIE_E_NO_MEMORY;
}

/* Gives this node a new identity. The engine renews its identity when it learns that the current one is down for good,
 * so this feeds it such an update, without gossiping it. */
static void renew_identity(selkie_node *node) {
    const struct selkie_inet identity = *node_self(node);
    const struct selkie_member update = {.struct_size = sizeof update,
                                         .identity = &identity,
                                         .incarnation = UINT16_MAX,
                                         .state = SELKIE_DOWN,
                                         .flags = SELKIE_LEFT};
    (void)check_memory(node, selkie_apply_many(node->engine, &update, 1, false));
}

/* Verifies held data that has counted as unsigned so far, or whose authority is no longer trusted. If the data is no
 * longer acceptable, the member is reported as gone, and the data is dropped. Revoked data is left to
 * expel_if_revoked. */
static void verify_again(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_inet identity = node_identity_of(member);
    const bool was_signed = signer_at(node, member)->section_at != 0; /* it has a signature section */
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
    /* Unless the data was unsigned and still counts as that, the engine has to check its own copy again. */
    if ((was_signed || !counts_as_unsigned) && selkie_member_data(node->engine, &identity, &size) != NULL) {
        (void)selkie_check_data(node->engine, &identity); /* which drops refused data, and notifies all modules */
    }
    changes_review(node, member);
}

/* P41.9: a revocation of a member's older certificates may arrive before the data that the member has signed with its
 * new certificate. So the member gets a grace period, in which each DEADLINE_SIGNED_DATA asks for that data. Returns
 * false if the member has no grace period, or if that is over. */
static bool await_new_data(selkie_node *node, const struct selkie_member *member, const struct signed_data *data) {
    struct data_signer *signer = signer_at(node, member);
    const struct authority *authority = trust_find_authority(node, data->certificate.authority);
    const uint64_t before = revocation_set_find(&authority->revocations, data->certificate.name)->revocation.before;
    /* The revocation covers the serials below `before`. Serials are multiples of the step, so if `before` is one, it
     * names a newer certificate that the member keeps. */
    const bool keeps_a_certificate = before % SELKIE_SERIAL_STEP == 0;
    if (!keeps_a_certificate || member->state == SELKIE_DOWN || signer->is_revoked) {
        return false;
    }
    if (signer->grace_ends_at == 0) {
        signer->grace_ends_at = node->now + GRACE_US;
        node_lower_deadline(node, DEADLINE_SIGNED_DATA, node->now);
    }
    if (node->now >= signer->grace_ends_at) {
        return false;
    }
    node_lower_deadline(node, DEADLINE_SIGNED_DATA, min_u64(node->now + ASK_EVERY_US, signer->grace_ends_at));
    return true;
}

/* P41.9: declares a member with revoked data as down. The member can refute that, because it may have a newer
 * certificate whose data we have not received yet. */
static void expel_if_revoked(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_inet identity = node_identity_of(member);
    struct signed_data data;
    if (signed_data_find(node, &identity, &data) && trust_recheck(node, &data.certificate) == CERTIFICATE_REVOKED &&
        !await_new_data(node, member, &data)) {
        signer_at(node, member)->is_revoked = true;
    }
    if (signed_data_is_revoked(node, member->slot) && !signer_at(node, member)->is_expelled) {
        const bool is_expelled =
            member->state == SELKIE_DOWN || check_memory(node, selkie_declare_down(node->engine, &identity));
        signer_at(node, member)->is_expelled = is_expelled;
    }
}

void data_review_member(selkie_node *node, const struct selkie_member *member) {
    const struct data_signer *signer = signer_at(node, member);
    /* section_at is 0 if the data counts as unsigned. */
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
        renew_identity(node);
    }
    while (selkie_next(node->engine, &cursor, &member)) {
        if (slots_reserve(node, member.slot) == NULL) {
            node_set_deadline(node, DEADLINE_SIGNED_DATA, RETRY_US);
        } else if (!selkie_inet_same_address(member.identity, node_self(node))) {
            data_review_member(node, &member);
        }
    }
}
