#include "node/members/data_review.h"

#include "node/core/state.h"
#include "node/members/data_wait.h"
#include "selkie/data_hooks.h"

#define RETRY_US SELKIE_MS(100) /* after a lack of memory */
#define GRACE_US SELKIE_S(2)
#define ASK_EVERY_US SELKIE_MS(250)

static struct data_signer *signer_at(const selkie_node *node, const struct selkie_member *member) {
    return &rows_at(node, member->slot)->signer;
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
    const int error = selkie_apply_many(node->engine, &update, 1, false);
    node_check(node, error);
    if (error == SELKIE_E_NO_MEMORY) {
        node_set_deadline(node, DEADLINE_SIGNED_DATA, RETRY_US);
    }
}

/* Verifies held data again after a change of our credential. The data has counted as unsigned so far, or we no longer
 * trust its authority. If the data is no longer acceptable, this tells the host that the member is gone, and drops the
 * data. Revoked data is left to expel_if_revoked. */
static void verify_again(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_inet identity = node_identity_of(member);
    const bool was_signed = signer_at(node, member)->section_offset != 0; /* it has a signature section */
    const enum data_verdict verdict = signed_data_verify_held(node, member);
    if (verdict == DATA_REVOKED) {
        return;
    }
    const bool counts_as_unsigned = verdict == DATA_UNSIGNED && trust_accepts_unsigned(node);
    size_t size;
    if (verdict != DATA_VALID && !counts_as_unsigned && history_data(node, member, &size) != NULL) {
        data_wait_withdraw(node, member); /* first, because the report needs the name in the data */
        signed_data_forget(node, member);
    }
    /* The engine has its own copy of the data, and must check that again too. That is unnecessary only if the data was
     * unsigned before, and is still accepted as unsigned. */
    if ((was_signed || !counts_as_unsigned) && selkie_member_data(node->engine, &identity, &size) != NULL) {
        (void)selkie_check_data(node->engine, &identity); /* which drops refused data, and notifies all modules */
    }
    data_wait_review(node, member);
}

/* Starts or continues the grace period of a member whose held data is revoked (P41.9). The member may have a newer
 * certificate, and the data that it signed with that may still be on its way. During the grace period, each
 * DEADLINE_SIGNED_DATA asks the member for that data. Returns false if the member gets no grace period, or if the
 * period is over. */
static bool continue_grace_period(selkie_node *node, const struct selkie_member *member,
                                  const struct signed_data *data) {
    struct data_signer *signer = signer_at(node, member);
    const struct authority *authority = trust_find_authority(node, data->certificate.authority);
    const uint64_t before = revocation_set_find(&authority->revocations, data->certificate.name)->revocation.before;
    /* The revocation covers the serials below `before`. Every serial is a multiple of SELKIE_SERIAL_STEP. So if
     * `before` is such a multiple, it is the serial of a newer certificate that the revocation spares on purpose. */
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

/* If the member's held data is revoked, and it has no grace period left, marks the data as revoked and declares the
 * member down, once (P41.9). The member can refute that, because it may have a newer certificate whose data we have not
 * received yet. */
static void expel_if_revoked(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_inet identity = node_identity_of(member);
    struct signed_data data;
    if (signed_data_find(node, &identity, &data) && trust_recheck(node, &data.certificate) == CERTIFICATE_REVOKED &&
        !continue_grace_period(node, member, &data)) {
        signer_at(node, member)->is_revoked = true;
    }
    if (signed_data_is_revoked(node, member->slot) && !signer_at(node, member)->is_expelled) {
        if (member->state != SELKIE_DOWN) {
            node_check(node, selkie_declare_down(node->engine, &identity));
        }
        signer_at(node, member)->is_expelled = true;
    }
}

void data_review_member(selkie_node *node, const struct selkie_member *member) {
    const struct data_signer *signer = signer_at(node, member);
    /* section_offset is 0 if the data counts as unsigned. */
    if (signer->section_offset == 0 || trust_find_authority(node, signer->authority) == NULL) {
        verify_again(node, member);
    }
    expel_if_revoked(node, member);
    history_follow_revocation(node, member);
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
        if (history_reserve(node, &member) == NULL) {
            node_set_deadline(node, DEADLINE_SIGNED_DATA, RETRY_US);
        } else if (!selkie_inet_same_address(member.identity, node_self(node))) {
            data_review_member(node, &member);
        }
    }
}
