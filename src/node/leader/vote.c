#include "node/leader/vote.h"

#include "base/panic.h"
#include "node/core/state.h"

_Static_assert(VOTE_US * 97 >= LEASE_US * 103, "a vote outlasts the lease if both clocks are off by 3 %");

void vote_quarantine(selkie_node *node) {
    node->leader.vote.quarantine_until = node->now + VOTE_US;
}

bool vote_is_quarantined(const selkie_node *node) {
    return node->now < node->leader.vote.quarantine_until;
}

uint64_t vote_free_at(const selkie_node *node) {
    const struct vote *vote = &node->leader.vote;
    return vote->expires_at > vote->quarantine_until ? vote->expires_at : vote->quarantine_until;
}

uint64_t vote_bound_term(const selkie_node *node) {
    const struct vote *vote = &node->leader.vote;
    return node->now < vote->expires_at ? vote->term : 0;
}

static bool may_support(const selkie_node *node, uint64_t campaign) {
    const struct vote *vote = &node->leader.vote;
    if (!node->leader.can_lead || vote_is_quarantined(node)) {
        return false;
    }
    return campaign == vote->campaign ? !vote->is_released : node->now >= vote->expires_at;
}

static void bind_vote(selkie_node *node, uint64_t campaign, uint64_t term) {
    struct vote *vote = &node->leader.vote;
    SELKIE_ASSERT(campaign != 0 && term != 0);
    vote->campaign = campaign;
    vote->term = term;
    vote->expires_at = node->now + VOTE_US;
    vote->is_released = false;
}

bool vote_cast(selkie_node *node, uint64_t campaign, uint64_t term) {
    const struct vote *vote = &node->leader.vote;
    bool is_repeated = campaign == vote->campaign && term == vote->term;
    if (!may_support(node, campaign) || (!is_repeated && term <= terms_floor(node))) {
        return false;
    }
    bind_vote(node, campaign, term);
    terms_raise_floor(node, term);
    snapshot_store_term(node, term);
    return true;
}

/* The floor does not matter here. A lease is only renewed while it runs, so nobody else has led since this campaign won. */
bool vote_renew(selkie_node *node, uint64_t campaign, uint64_t term) {
    terms_note_leader(node, term);
    if (!may_support(node, campaign) || term < node->leader.terms.highest) {
        return false;
    }
    bind_vote(node, campaign, term);
    return true;
}

/* A free voter remembers the campaign too, because the release may have overtaken a request. */
void vote_release(selkie_node *node, uint64_t campaign) {
    struct vote *vote = &node->leader.vote;
    if (campaign == vote->campaign || node->now >= vote->expires_at) {
        vote->campaign = campaign;
        vote->expires_at = 0;
        vote->is_released = true;
    }
}
