#include "node/leader/replies.h"

#include "node/core/state.h"
#include "node/leader/voters.h"
#include "node/snapshot/stored_terms.h"

static bool knows_leader(const selkie_node *node, const struct election *election) {
    return view_leadership(node, election, node->now).term != 0;
}

/* P36.12: a node that has just started keeps its clock floor to itself. So a term is at least VOTE_US older than the
 * next start of its voters, and their wall clocks may differ by that much. */
static void send_reply(selkie_node *node, const struct election *election, const struct selkie_inet *to, uint64_t token,
                       bool is_granted) {
    const struct terms *terms = &election->terms;
    bool shares_clock = election->is_voter && !vote_is_quarantined(node, election);
    const struct leader_reply reply = {.token = token,
                                       .is_granted = is_granted,
                                       .knows_leader = knows_leader(node, election),
                                       .highest_term = terms->highest,
                                       .term_floor = shares_clock ? terms_floor(node, election) : terms->floor,
                                       .voter = *node_self(node)};
    leader_wire_send_reply(node, to, election->name, &reply);
}

/* P36.7: a vote that is not on disk could be cast again after a restart. */
void replies_send_deferred(selkie_node *node, struct election *election) {
    struct deferred_reply *deferred = &election->deferred;
    const struct vote *vote = &election->vote;
    if (deferred->campaign == 0) {
        return;
    }
    if (deferred->campaign != vote->campaign || vote->is_released || !voters_is_member(node)) {
        deferred->campaign = 0;
    } else if (stored_terms_has(node, election, vote->term)) {
        deferred->campaign = 0;
        send_reply(node, election, &deferred->to, deferred->token, true);
    }
}

/* P36.10 */
static bool would_vote(const selkie_node *node, const struct election *election) {
    return election->is_voter && node->now >= vote_free_at(election) && !knows_leader(node, election);
}

static void receive_release(selkie_node *node, struct election *election, const struct leader_request *release) {
    terms_note_leader(node, election, release->term);
    if (release->campaign != 0) {
        vote_release(node, election, release->campaign);
    }
    if (release->campaign != 0 || release->successor != 0) {
        turn_note_successor(node, election, release);
        timers_lower(node, election, ELECTION_TIMER_ROLE, node->now);
    }
}

void replies_answer(selkie_node *node, struct election *election, const struct selkie_inet *from,
                    const struct leader_request *request) {
    if (request->type == REQUEST_VOTE || request->type == REQUEST_RENEW) {
        voters_note_quorum_of_other(node, election);
    }
    switch (request->type) {
    case REQUEST_PRE_VOTE:
        send_reply(node, election, from, request->token, would_vote(node, election));
        break;
    case REQUEST_VOTE:
        if (vote_cast(node, election, request->campaign, request->term)) {
            election->deferred = (struct deferred_reply){request->campaign, request->token, *from};
        } else {
            send_reply(node, election, from, request->token, false);
        }
        break;
    case REQUEST_RENEW:
        send_reply(node, election, from, request->token, vote_renew(node, election, request->campaign, request->term));
        break;
    case REQUEST_RELEASE:
        receive_release(node, election, request);
        break;
    case REQUEST_TRANSFER:
        handover_receive_transfer(node, election, request);
        break;
    case REQUEST_TYPE_COUNT:
        break;
    }
}
