#include "node/kv/handover.h"

#include "node/census/seed_count.h"
#include "node/kv/store.h"
#include "node/kv/tally.h"

#define KV_SPREAD_US SELKIE_S(1)        /* usually enough for a write, or a member's leave, to reach all members */
#define KV_RECENT_WRITE_US SELKIE_S(30) /* a member that lacks an older write has been declared failed */
#define KV_RECENT_FAILURE_US SELKIE_S(60)

/* ---- Beginning ---- */

bool kv_handover_is_needed(const selkie_node *node) {
    const struct kv *kv = node->kv;
    const bool has_unconfirmed_write = kv->own.revision > kv->own.confirmed_revision;
    return (has_unconfirmed_write && node->now < kv->own.written_at + KV_RECENT_WRITE_US) ||
           node->now < kv->handover.taken_over_until;
}

void kv_handover_take_over(selkie_node *node) {
    node->kv->handover.taken_over_until = node->now + KV_RECENT_WRITE_US;
}

uint64_t kv_handover_begin(selkie_node *node) {
    struct kv_handover *handover = &node->kv->handover;
    handover->number = kv_confirmations_request(node);
    handover->began_at = node->now;
    kv_tally_renew(node); /* earlier tallies do not say who stays */
    return handover->number;
}

/* ---- Waiting ---- */

/* Opens a direct link to a member that has agreed to take over our writes, if no such member has them yet. The tree
 * may lead through a member that has crashed or left, and a bypass takes longer than a leave may. */
void kv_handover_run(selkie_node *node) {
    struct kv_handover *handover = &node->kv->handover;
    const struct kv_stayers *stayers = &node->kv->confirmations.tally.stayers;
    if (!stayers->has_takeover || stayers->takeover_number >= handover->number || node_has_announced_leave(node)) {
        return;
    }
    if (!node_same_identity(&handover->linked, &stayers->takeover_member) &&
        kv_link_find(node, &stayers->takeover_member) == NULL) {
        handover->linked = stayers->takeover_member;
        (void)kv_link_open(node, &stayers->takeover_member);
    }
}

static bool has_failed_recently(const void *ctx, const struct selkie_node_member *member) {
    const selkie_node *node = ctx;
    const struct member_row *row = rows_find(node, &member->address);
    return row != NULL && row->standing == SELKIE_STANDING_FAILED && row_status_age(node, row) < KV_RECENT_FAILURE_US;
}

/* Returns true if the members that we know may be only other newcomers, on the wrong side of an outage. */
static bool may_have_missed_cluster(const selkie_node *node) {
    return !kv_is_synced(node) && seed_count_take(node, NULL).silent > 0;
}

/* Returns true if the only store that stays may be cut off from us, and not count as live. The confirmations of all
 * live members are then not enough. If we are alone, waiting would change nothing. */
static bool needs_takeover(selkie_node *node) {
    struct kv_handover *handover = &node->kv->handover;
    if (node->kv->confirmations.tally.stores == 0) {
        return false;
    }
    if (!handover->follows_failure) {
        const struct selkie_census_filter filter = {
            .scope = SELKIE_CENSUS_STORE, .awaits = has_failed_recently, .ctx = node};
        const struct selkie_census census = selkie_node_census(node, &filter);
        handover->follows_failure = census.missing > 0 && !census.has_only_silent_seeds;
    }
    return handover->follows_failure || may_have_missed_cluster(node);
}

bool kv_handover_is_over(selkie_node *node, bool is_confirmed) {
    const struct kv *kv = node->kv;
    const struct kv_handover *handover = &kv->handover;
    const struct kv_tally *tally = &kv->confirmations.tally;
    if (node_has_announced_leave(node)) {
        return true; /* the time is up, and our links are gone */
    }
    /* A new write waits for our join too, and for members that leave with us, because they may have files. */
    const bool has_had_time = kv->own.revision == 0 || kv_due_or_wake_at(node, kv->own.written_at + KV_SPREAD_US);
    const bool does_nobody_stay = tally->stayers.count == 0;
    const bool has_spread = is_confirmed || (has_had_time && (does_nobody_stay || tally->reached >= handover->number));
    if (has_spread && !needs_takeover(node)) {
        return true;
    }
    /* Members that are stopped together with us need a moment to say so. */
    return kv_due_or_wake_at(node, handover->began_at + KV_SPREAD_US) &&
           (does_nobody_stay || tally->stayers.takeover_number >= handover->number);
}

/* ---- The outcome ---- */

/* Returns true if a store should stay, and none that stays has confirmed. A stop of the whole cluster is no failure. */
static bool lacks_confirmation(const selkie_node *node) {
    const struct kv_handover *handover = &node->kv->handover;
    const struct kv_tally *tally = &node->kv->confirmations.tally;
    if (tally->stayers.count == 0) {
        const struct selkie_census_filter filter = {.scope = SELKIE_CENSUS_STORE};
        return selkie_node_census(node, &filter).missing > 0 || may_have_missed_cluster(node);
    }
    if (tally->stayers.takeover_number >= handover->number) {
        return false;
    }
    return tally->reached < handover->number || handover->follows_failure || may_have_missed_cluster(node);
}

void kv_handover_end(selkie_node *node) {
    struct kv_handover *handover = &node->kv->handover;
    if (node->kv->confirmations.tally.stayers.takeover_number >= handover->number) {
        node->kv->own.delivered_count = node->kv->own.count; /* our neighbours in the tree may be silent */
    }
    handover->has_failed = lacks_confirmation(node);
    handover->number = 0;
    if (handover->has_failed) {
        kv_log(node, SELKIE_LOG_WARNING, "no member that stays has confirmed the latest writes to the store: %s",
               kv_file_is_working(node) ? "keep this member's file, and start it again" : "they may be lost");
    }
}

bool kv_handover_may_lose_writes(const selkie_node *node) {
    if (node->kv == NULL || kv_file_is_working(node)) {
        return false;
    }
    return node->kv->handover.number != 0 ? lacks_confirmation(node) : node->kv->handover.has_failed;
}
