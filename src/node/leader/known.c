#include "node/leader/known.h"

#include <string.h>

#include "node/core/state.h"
#include "node/leader/voters.h"
#include "node/leader/wire.h"

#define REPEAT_US SELKIE_S(1)
#define SPREAD_US SELKIE_MS(1) /* per member, so that a large cluster does not flood the stale leader */

/* Of two members with the same term, every node chooses the same one. */
static void consider(selkie_node *node, const struct selkie_member *member) {
    struct known_leader *known = &node->leader.known;
    const struct candidacy candidacy = voters_candidacy_of(node, member);
    terms_note_leader(node, candidacy.term);
    if (candidacy.term > known->candidacy.term ||
        (candidacy.term != 0 && candidacy.term == known->candidacy.term &&
         memcmp(member->identity, &known->member, sizeof known->member) > 0)) {
        known->candidacy = candidacy;
        known->member = node_identity_of(member);
    }
}

static void search_leader(selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    node->leader.known.candidacy.term = 0;
    while (voters_next(node, &cursor, &member)) {
        consider(node, &member);
    }
}

void known_notify(selkie_node *node, const struct selkie_notification *notification) {
    const struct known_leader *known = &node->leader.known;
    const struct selkie_member *member = &notification->member;
    bool is_data = notification->kind == SELKIE_NOTIFY_MEMBER_DATA;
    if (!is_data && notification->kind != SELKIE_NOTIFY_MEMBER_DOWN && notification->kind != SELKIE_NOTIFY_RENAME) {
        return;
    }
    if (known->candidacy.term != 0 && selkie_inet_same_address(member->identity, &known->member)) {
        search_leader(node);
    } else if (is_data) {
        consider(node, member);
    }
}

/* A leader of version 0.2 cannot be told. It goes on leading, so the host has to see it. */
static bool is_stale(const selkie_node *node) {
    const struct candidacy *candidacy = &node->leader.known.candidacy;
    return candidacy->term != 0 && candidacy->term < node->leader.terms.highest && !candidacy->is_legacy;
}

uint64_t known_leader_term(const selkie_node *node) {
    return is_stale(node) ? 0 : node->leader.known.candidacy.term;
}

static void schedule_notice(selkie_node *node, uint64_t delay_us) {
    uint32_t random;
    node_random(node, &random, sizeof random);
    node_set_deadline(node, DEADLINE_STALE, delay_us + random % ((selkie_active_count(node->engine) + 1) * SPREAD_US));
}

void known_check_stale(selkie_node *node) {
    if (is_stale(node) && voters_is_member(node) && node->deadlines[DEADLINE_STALE] == NEVER) {
        schedule_notice(node, 0);
    }
}

void known_depose_stale(selkie_node *node) {
    if (is_stale(node) && voters_is_member(node)) {
        const struct leader_request request = {.type = REQUEST_RELEASE, .term = node->leader.terms.highest};
        leader_wire_send_request(node, &node->leader.known.member, &request);
        schedule_notice(node, REPEAT_US);
    }
}
