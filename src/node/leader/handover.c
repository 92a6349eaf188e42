#include "node/leader/handover.h"

#include "node/core/state.h"
#include "node/leader/voters.h"

#define HANDOVER_REPEAT_US SELKIE_MS(250)
#define TRANSFER_FOR_US SELKIE_S(5)

/* ---- Any member ---- */

/* Returns the score of the candidate at this address, or of the best one but the leader. 0: there is none. */
static uint64_t choose_successor(const selkie_node *node, const struct election *election,
                                 const struct leadership *leader, const struct selkie_inet *to) {
    struct rank best = {0};
    if (!leader->is_self && eligibility_of(election, node->now) == SELKIE_CANDIDACY_CANDIDATE &&
        (to == NULL || selkie_inet_same_address(to, node_self(node)))) {
        best = turn_own_rank(node, election);
    }
    struct selkie_cursor cursor = {0};
    struct voter voter;
    while (voters_next(node, election, &cursor, &voter)) {
        bool is_wanted = to != NULL ? selkie_inet_same_address(to, &voter.address)
                                    : !selkie_inet_same_address(&leader->address, &voter.address);
        if (is_wanted && voter.can_stand && turn_outranks(turn_rank_of(election, &voter), best)) {
            best = turn_rank_of(election, &voter);
        }
    }
    return best.score;
}

int handover_request(selkie_node *node, struct election *election, const struct selkie_inet *to) {
    const struct leadership leader = view_leadership(node, election, node->now);
    if (leader.term == 0) {
        return SELKIE_NODE_E_NO_LEADER;
    }
    if (to != NULL && selkie_inet_same_address(to, &leader.address)) {
        return 0;
    }
    const struct leader_request transfer = {
        .type = REQUEST_TRANSFER, .successor = choose_successor(node, election, &leader, to), .term = leader.term};
    if (transfer.successor == 0) {
        return SELKIE_NODE_E_NOT_CANDIDATE;
    }
    if (leader.is_self) {
        handover_receive_transfer(node, election, &transfer);
    } else {
        election->handover.transfer = (struct repeated_request){transfer, node->now + TRANSFER_FOR_US};
        handover_repeat(node, election);
    }
    return 0;
}

/* ---- The leader ---- */

/* P36.36: the term keeps a late Transfer from ending a later term. The leader does not give up its term for a successor
 * that it does not know as a candidate. */
void handover_receive_transfer(selkie_node *node, struct election *election, const struct leader_request *transfer) {
    if (transfer->term == view_own_term(election, node->now) && transfer->term != 0 &&
        turn_is_candidate(node, election, transfer->successor)) {
        election->handover.successor = transfer->successor;
    }
}

void handover_release(selkie_node *node, struct election *election, uint64_t campaign) {
    struct handover *handover = &election->handover;
    const struct leader_request release = {.type = REQUEST_RELEASE,
                                           .successor = handover->successor,
                                           .campaign = campaign,
                                           .term = election->terms.highest};
    handover->successor = 0;
    if (release.successor != 0) { /* P36.37 */
        turn_note_successor(node, election, &release);
        handover->release = (struct repeated_request){release, node->now + YIELD_US};
        timers_lower(node, election, ELECTION_TIMER_HANDOVER, node->now + HANDOVER_REPEAT_US);
    }
    if (release.successor != 0 || campaign != 0) {
        round_release_all(node, election, &release);
    }
}

/* ---- Retransmission ---- */

static bool is_still_wanted(const selkie_node *node, const struct repeated_request *repeated, uint64_t term) {
    return node->now < repeated->until && repeated->request.term == term && voters_is_member(node);
}

void handover_repeat(selkie_node *node, struct election *election) {
    const struct handover *handover = &election->handover;
    bool repeats_transfer = is_still_wanted(node, &handover->transfer, known_leader_term(election));
    bool repeats_release = is_still_wanted(node, &handover->release, election->terms.highest);
    if (repeats_transfer) {
        leader_wire_send_request(node, &election->known.member, election->name, &handover->transfer.request);
    }
    if (repeats_release) {
        round_release_all(node, election, &handover->release.request);
    }
    if (repeats_transfer || repeats_release) {
        timers_lower(node, election, ELECTION_TIMER_HANDOVER, node->now + HANDOVER_REPEAT_US);
    }
}
