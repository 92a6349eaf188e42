#include "node/leader/grants.h"

#include "node/core/state.h"

/* ---- The table ---- */

static void remove_grant(struct grants *grants, uint32_t index) {
    grants->items[index] = grants->items[--grants->count];
}

/* Returns `count` if the member has no grant. */
static uint32_t find_index(const struct grants *grants, uint32_t slot) {
    uint32_t index = 0;
    while (index < grants->count && grants->items[index].slot != slot) {
        index++;
    }
    return index;
}

/* If the table is full, the oldest grant of a voter without a seat makes way. */
static struct grant *find_place(struct election *election, uint32_t slot) {
    struct grants *grants = &election->grants;
    const uint32_t index = find_index(grants, slot);
    if (index < grants->count) {
        return &grants->items[index];
    }
    if (grants->count < SUPPORTERS_MAX - 1) {
        return &grants->items[grants->count++];
    }
    struct grant *oldest = NULL;
    FOR_EACH_GRANT (grants, grant) {
        const bool has_seat = voter_set_find(&election->own.record.set, grant->voter.id) != NULL;
        if (!has_seat && (oldest == NULL || grant->asked_at < oldest->asked_at)) {
            oldest = grant;
        }
    }
    return oldest;
}

/* A round of Votes begins with an empty table, so all grants that a leader has were votes for its campaign. */
void grants_start_round(struct election *election, enum request_type type) {
    if (type == REQUEST_VOTE) {
        election->grants.count = 0;
    }
    for (uint32_t i = election->grants.count; i-- > 0;) {
        struct grant *grant = &election->grants.items[i];
        grant->is_in_round = grant->commits = false;
        if (grant->voter.stopped_while_bound &&
            type == REQUEST_PRE_VOTE) { /* it was bound to a campaign that has ended */
            remove_grant(&election->grants, i);
        }
    }
}

static bool lasts_as_long_as_lease(const struct election *election, uint64_t extension_us) {
    return election->round.started_at + LEASE_US + extension_us >= election->campaign.lease_ends;
}

void grants_count_reply(const selkie_node *node, struct election *election, const struct leader_reply *reply) {
    const struct voter_record *record = &reply->record;
    struct selkie_member member;
    if (!reply->is_granted || !selkie_find(node->engine, &reply->voter, &member)) {
        return;
    }
    const uint32_t index = find_index(&election->grants, member.slot);
    const struct supporter *known = index < election->grants.count ? &election->grants.items[index].voter : NULL;
    if (known != NULL && known->stopped_while_bound && known->id == record->id) {
        return; /* the stop has overtaken this grant */
    }
    struct grant *grant = find_place(election, member.slot);
    if (grant == NULL) {
        return;
    }
    const bool has_our_version = record->is_stored && !voter_set_is_newer(&election->own.record.set, &record->set);
    *grant = (struct grant){.voter = {.name = voters_seat_name(node, election, &member),
                                      .id = record->id,
                                      .stopped_id = record->stopped_id},
                            .slot = member.slot,
                            .asked_at = election->round.started_at,
                            .is_in_round = true,
                            .commits = has_our_version && lasts_as_long_as_lease(election, reply->extension_us)};
}

/* P36.52: an ID that has stopped while it was bound to us has no vote elsewhere. Any other grant of a stopped ID is
 * forgotten, or we might give that ID a new seat. */
void grants_note_stop(const selkie_node *node, struct election *election, uint32_t id) {
    for (uint32_t i = election->grants.count; id != 0 && i-- > 0;) {
        struct grant *grant = &election->grants.items[i];
        if (grant->voter.id != id || grant->voter.stopped_while_bound) {
            continue;
        }
        if (election->campaign.role == ROLE_LEADER && node->now - grant->asked_at < LEASE_US) {
            grant->voter.stopped_while_bound = true;
        } else {
            remove_grant(&election->grants, i);
        }
    }
}

void grants_notify(struct election *election, const struct selkie_notification *notification) {
    if (notification->kind != SELKIE_NOTIFY_MEMBER_REMOVED) {
        return;
    }
    const uint32_t index = find_index(&election->grants, notification->member.slot);
    if (index < election->grants.count) {
        remove_grant(&election->grants, index);
    }
}

bool grant_is_recent(const selkie_node *node, const struct election *election, const struct grant *grant) {
    const struct seat *seat = voter_set_find(&election->own.record.set, grant->voter.id);
    const bool has_stopped = grant->voter.stopped_while_bound || (seat != NULL && !seat_is_held(seat));
    return grant->voter.id != 0 && !has_stopped && node->now - grant->asked_at < LEASE_US;
}

const struct grant *grants_find_recent(const selkie_node *node, const struct election *election, uint32_t slot) {
    FOR_EACH_GRANT (&election->grants, grant) {
        if (grant->slot == slot && grant_is_recent(node, election, grant)) {
            return grant;
        }
    }
    return NULL;
}

/* ---- Counting ---- */

struct support grants_own_support(const selkie_node *node, const struct election *election) {
    const struct supporter self = own_record_supporter(node, election);
    const bool has_returned = self.stopped_id != 0 && !election->own.has_outlasted_a_stop;
    return (struct support){
        .now = node->now, .quorum = election->quorum, .has_returned = has_returned, .count = 1, .supporters = {self}};
}

/* P36.53: while no seat is held, the set says nothing about the voters that run. */
static bool may_bootstrap(const selkie_node *node, const struct election *election, uint32_t votes) {
    const bool bootstraps =
        election->campaign.role != ROLE_LEADER && !voter_set_has_held_seat(&election->own.record.set);
    return !bootstraps || votes > voters_count_active(node, election).listed / 2;
}

bool grants_are_quorum(const selkie_node *node, const struct election *election) {
    const uint32_t votes = 1 + election->round.granted;
    if (votes < election->quorum || !may_bootstrap(node, election, votes) || !peak_is_reached(node, election, votes)) {
        return false;
    }
    struct support support = grants_own_support(node, election);
    FOR_EACH_GRANT (&election->grants, grant) {
        if (grant->is_in_round || grant->voter.stopped_while_bound) {
            support.supporters[support.count++] = grant->voter;
        }
    }
    return voter_set_is_satisfied(&election->own.record.set, &support);
}

bool grants_commit_version(const selkie_node *node, const struct election *election) {
    struct support support = grants_own_support(node, election);
    const uint64_t own_extension_us = election->round.request.extension_us;
    if (!own_record_is_stored(node, election) || !lasts_as_long_as_lease(election, own_extension_us)) {
        support.count = 0;
    }
    uint32_t votes = support.count;
    FOR_EACH_GRANT (&election->grants, grant) {
        if (grant->commits || grant->voter.stopped_while_bound) {
            support.supporters[support.count++] = grant->voter;
        }
        if (grant->commits) {
            votes++;
        }
    }
    return peak_is_reached(node, election, votes) && voter_set_is_satisfied(&election->own.record.set, &support);
}
