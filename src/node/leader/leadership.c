#include "node/leader/leadership.h"

#include "node/core/state.h"

uint64_t leadership_own_term(const struct election *election, uint64_t now) {
    const struct campaign *campaign = &election->campaign;
    return campaign->role == ROLE_LEADER && now < campaign->lease_ends ? campaign->term : 0;
}

struct leadership leadership_find(const selkie_node *node, const struct election *election, uint64_t now) {
    uint64_t own_term = leadership_own_term(election, now), other_term = known_leader_term(election);
    if ((own_term == 0 && other_term == 0) || !voters_can_take_part(node)) {
        return (struct leadership){0};
    }
    if (own_term != 0) {
        return (struct leadership){own_term, *node_self(node), true, election->campaign.is_stopping};
    }
    return (struct leadership){.term = other_term, .address = election->known.member};
}
