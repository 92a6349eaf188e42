#include "node/leader/leader.h"

#include <string.h>

#include "base/versioned.h"
#include "node/core/state.h"
#include "node/leader/voters.h"
#include "node/transport/envelope.h"

#define PUBLISH_RETRY_US SELKIE_MS(250)

void leader_init(selkie_node *node) {
    terms_init(node);
    turn_init(node);
}

void leader_free(selkie_node *node) {
    round_free(node);
}

/* ---- Who leads ---- */

/* Returns the leader at this time, with term 0 if there is none. */
static struct selkie_node_leader find_leader(const selkie_node *node, uint64_t now) {
    struct selkie_node_leader found = {.struct_size = sizeof found};
    if (!voters_is_member(node)) {
        return found;
    }
    if (election_own_term(node, now) != 0) {
        found.address = *node_self(node);
        found.is_self = true;
        found.term = election_own_term(node, now);
    } else if (known_leader_term(node) != 0) {
        found.address = node->leader.known.member;
        found.term = known_leader_term(node);
    }
    return found;
}

bool selkie_node_leader_(const selkie_node *node, struct selkie_node_leader *leader, size_t struct_size) {
    const struct selkie_node_leader found = find_leader(node, node->host.now(node->host.ctx));
    if (found.term != 0) {
        versioned_give(leader, struct_size, &found, sizeof found);
    }
    return found.term != 0;
}

/* ---- The voter's replies ---- */

/* A node that has just started keeps its clock floor to itself. So a term is at least VOTE_US older than the next start of
 * its voters, and their wall clocks may differ by that much. */
static void send_reply(selkie_node *node, const struct selkie_inet *to, uint64_t token, bool is_granted) {
    const struct terms *terms = &node->leader.terms;
    bool shares_clock = node->leader.can_lead && !vote_is_quarantined(node);
    const struct leader_reply reply = {.token = token,
                                       .is_granted = is_granted,
                                       .knows_leader = find_leader(node, node->now).term != 0,
                                       .highest_term = terms->highest,
                                       .term_floor = shares_clock ? terms_floor(node) : terms->floor,
                                       .voter = *node_self(node)};
    leader_wire_send_reply(node, to, &reply);
}

static void send_deferred_reply(selkie_node *node) {
    struct deferred_reply *deferred = &node->leader.deferred;
    const struct vote *vote = &node->leader.vote;
    if (deferred->campaign == 0) {
        return;
    }
    if (deferred->campaign != vote->campaign || vote->is_released || !voters_is_member(node)) {
        deferred->campaign = 0;
    } else if (snapshot_has_term(node, vote->term)) {
        deferred->campaign = 0;
        send_reply(node, &deferred->to, deferred->token, true);
    }
}

static bool would_vote(const selkie_node *node) {
    return node->leader.can_lead && node->now >= vote_free_at(node) && find_leader(node, node->now).term == 0;
}

static void receive_request(selkie_node *node, const struct selkie_inet *from, const struct leader_request *request) {
    if (request->type == REQUEST_VOTE || request->type == REQUEST_RENEW) {
        voters_note_quorum_of_other(node);
    }
    switch (request->type) {
    case REQUEST_PRE_VOTE:
        send_reply(node, from, request->token, would_vote(node));
        break;
    case REQUEST_VOTE:
        if (vote_cast(node, request->campaign, request->term)) {
            node->leader.deferred = (struct deferred_reply){request->campaign, request->token, *from};
        } else {
            send_reply(node, from, request->token, false);
        }
        break;
    case REQUEST_RENEW:
        send_reply(node, from, request->token, vote_renew(node, request->campaign, request->term));
        break;
    case REQUEST_RELEASE:
        terms_note_leader(node, request->term);
        if (request->campaign != 0) {
            vote_release(node, request->campaign);
            node_lower_deadline(node, DEADLINE_LEADER, node->now);
        }
        break;
    case REQUEST_TYPE_COUNT:
        break;
    }
}

/* A candidate of version 0.2 gives way to any term in the reply, so a vote for another member counts as a leader. */
static void receive_legacy_request(selkie_node *node, const struct selkie_inet *from, uint64_t token) {
    uint64_t term = find_leader(node, node->now).term;
    leader_wire_send_legacy_reply(node, from, token, term != 0 ? term : vote_bound_term(node),
                                  node->leader.terms.highest);
}

void leader_receive_request(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                            size_t size) {
    struct leader_request request;
    if (voters_is_member(node) && leader_wire_read_request(node, &request, payload, size)) {
        receive_request(node, from, &request);
    }
}

void leader_receive_reply(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                          size_t size) {
    struct leader_reply reply;
    (void)from;
    if (leader_wire_read_reply(&reply, payload, size)) {
        election_receive_reply(node, reply, false);
    }
}

void leader_receive_legacy_request(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                                   size_t size) {
    uint64_t token;
    if (voters_is_member(node) && leader_wire_read_legacy_request(&token, payload, size)) {
        receive_legacy_request(node, from, token);
    }
}

void leader_receive_legacy_reply(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                                 size_t size) {
    struct leader_reply reply;
    (void)from;
    if (leader_wire_read_legacy_reply(&reply, payload, size)) {
        election_receive_reply(node, reply, true);
    }
}

/* ---- What happens to the node ---- */

void leader_notify(selkie_node *node, const struct selkie_notification *notification) {
    known_notify(node, notification);
    round_notify(node, notification);
    turn_notify(node, notification);
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DATA || notification->kind == SELKIE_NOTIFY_MEMBER_DOWN) {
        voters_changed(node);
    }
    election_review(node);
}

/* A leader without a quorum has no lease that would tell it that the others have moved on. */
void leader_paused(selkie_node *node, uint64_t duration_us) {
    struct selkie_config config = {.struct_size = sizeof config};
    selkie_get_config(node->engine, &config);
    uint64_t failed_after_us =
        config.confirmed_down_after_us != 0 ? config.confirmed_down_after_us : config.suspect_to_down_after_us;
    if (node->leader.quorum == 0 && node->leader.election.role != ROLE_FOLLOWER && duration_us >= failed_after_us) {
        election_step_down(node);
    }
    election_review(node);
}

void leader_moved(selkie_node *node) {
    election_step_down(node);
    vote_quarantine(node);
    turn_restart(node);
}

/* ---- The end of a call ---- */

static bool is_same_leader(const struct selkie_node_leader *one, const struct selkie_node_leader *other) {
    return one->term == other->term && one->is_self == other->is_self &&
           memcmp(&one->address, &other->address, sizeof one->address) == 0;
}

static int publish(selkie_node *node, bool can_lead, uint64_t term) {
    int error = tags_set_candidacy(node, can_lead, term);
    if (error == 0) {
        node_check(node, selkie_gossip(node->engine));
    }
    return error;
}

static void publish_term(selkie_node *node) {
    struct leader *leader = &node->leader;
    uint64_t term = election_own_term(node, node->now);
    if (term == node->tags.candidacy.term || !voters_is_member(node)) {
        return;
    }
    if (node->now >= leader->publish_at && publish(node, leader->can_lead, term) != 0) {
        problem_report(node, PROBLEM_MEMORY, NULL, "the other members learn late who leads");
        leader->publish_at = node->now + PUBLISH_RETRY_US;
    }
    if (node->now < leader->publish_at) {
        node_lower_deadline(node, DEADLINE_LEADER, leader->publish_at);
    }
}

/* Earlier callbacks of this call may have taken long, so a leader reads the clock again. */
static struct selkie_node_leader leader_to_report(const selkie_node *node) {
    bool leads = node->leader.election.role == ROLE_LEADER;
    return find_leader(node, leads ? node->host.now(node->host.ctx) : node->now);
}

bool leader_deliver(selkie_node *node) {
    election_review(node);
    const struct selkie_node_leader found = leader_to_report(node);
    if (!is_same_leader(&found, &node->leader.told)) {
        node->leader.told = found;
        if (node->host.leader != NULL) {
            node->host.leader(node->host.ctx, found.term != 0 ? &found : NULL);
        }
        return true;
    }
    publish_term(node);
    election_release_votes(node);
    send_deferred_reply(node);
    known_check_stale(node);
    return false;
}

/* ---- Calls of the program ---- */

int leader_set(selkie_node *node, bool can_lead, uint32_t quorum) {
    struct leader *leader = &node->leader;
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    if (can_lead != leader->can_lead) {
        int error = publish(node, can_lead, 0);
        if (error != 0) {
            return error;
        }
        vote_quarantine(node);
        turn_restart(node);
    }
    if (can_lead != leader->can_lead || (quorum == 0) != (leader->quorum == 0)) {
        election_step_down(node);
    }
    leader->can_lead = can_lead;
    leader->quorum = quorum;
    voters_changed(node);
    return 0;
}

int leader_raise_term(selkie_node *node, uint64_t term) {
    if (term > SELKIE_NODE_RAISED_TERM_MAX) {
        return SELKIE_NODE_E_INVALID;
    }
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    if (find_leader(node, node->now).term <= term) {
        terms_note_leader(node, term + 1); /* so that a leader in this very term is stale too */
        snapshot_change(node, true);
    }
    return 0;
}
