#include "node/leader/election.h"

#include "base/panic.h"
#include "node/core/state.h"
#include "node/leader/voters.h"

#define VACANCY_CHECK_US SELKIE_MS(250)
#define OBJECTION_WAIT_US SELKIE_MS(500) /* without a quorum: how long a pre-candidate waits for objections */
#define ROUND_US SELKIE_MS(1500)         /* the longest round of an election: half the lease is left to renew it */
#define RENEW_AFTER_US SELKIE_MS(1250)   /* after the start of the lease */
#define BACKOFF_US SELKIE_MS(500)        /* the maximum of the random pause after a campaign that failed */

enum { TIMEOUTS_MAX = 5 };

_Static_assert(ROUND_US < LEASE_US && RENEW_AFTER_US < LEASE_US, "a lease is won and renewed while it runs");

static void wake_at(selkie_node *node, uint64_t time) {
    node_lower_deadline(node, DEADLINE_LEADER, time);
}

static bool has_quorum_setting(const selkie_node *node) {
    return node->leader.quorum != 0;
}

/* This node's own vote is always one of the quorum. */
static bool is_quorum(const selkie_node *node, uint32_t other_votes) {
    return other_votes + 1 >= node->leader.quorum;
}

static bool is_round_over(const selkie_node *node) {
    return node->now - node->leader.round.started_at >= ROUND_US;
}

static bool is_free_to_stand(const selkie_node *node) {
    return !has_quorum_setting(node) || node->now >= vote_free_at(node);
}

static bool is_vacant_for_us(const selkie_node *node) {
    return node->leader.can_lead && voters_is_member(node) && known_leader_term(node) == 0;
}

uint64_t election_own_term(const selkie_node *node, uint64_t now) {
    const struct election *election = &node->leader.election;
    return election->role == ROLE_LEADER && now < election->lease_ends ? election->term : 0;
}

/* ---- Transitions ---- */

void election_step_down(selkie_node *node) {
    struct election *election = &node->leader.election;
    if (election->campaign != 0) {
        election->unreleased = election->campaign;
    }
    election->role = ROLE_FOLLOWER;
    election->campaign = 0;
    round_close(node);
    turn_cancel(node);
    wake_at(node, node->now);
}

static void become_pre_candidate(selkie_node *node) {
    struct election *election = &node->leader.election;
    SELKIE_ASSERT(election->role == ROLE_FOLLOWER && election->campaign == 0);
    election->role = ROLE_PRE_CANDIDATE;
    round_start(node, REQUEST_PRE_VOTE, 0, 0);
}

static void become_leader(selkie_node *node, uint64_t lease_ends) {
    struct election *election = &node->leader.election;
    SELKIE_ASSERT(election->role == (has_quorum_setting(node) ? ROLE_CANDIDATE : ROLE_PRE_CANDIDATE));
    SELKIE_ASSERT(election->term > node->leader.terms.highest && lease_ends > node->now);
    election->role = ROLE_LEADER;
    election->lease_ends = lease_ends;
    election->timeouts = 0;
    terms_note_leader(node, election->term);
    round_close(node);
}

/* The random pause keeps two candidates that split the votes from doing so again. */
static void abandon_campaign(selkie_node *node) {
    uint32_t random;
    node_random(node, &random, sizeof random);
    node->leader.election.retry_at = node->now + 1 + random % BACKOFF_US;
    election_step_down(node);
}

static void start_vote_round(selkie_node *node) {
    const struct election *election = &node->leader.election;
    if (vote_cast(node, election->campaign, election->term)) {
        round_start(node, REQUEST_VOTE, election->campaign, election->term);
    } else {
        abandon_campaign(node);
    }
}

/* After each timeout the next campaign lasts twice as long, because the voters may be waiting for slow disks. */
static void become_candidate(selkie_node *node) {
    struct election *election = &node->leader.election;
    SELKIE_ASSERT(election->role == ROLE_PRE_CANDIDATE && has_quorum_setting(node));
    election->role = ROLE_CANDIDATE;
    node_random(node, &election->campaign, sizeof election->campaign);
    election->campaign |= 1; /* 0 stands for none */
    election->gives_up_at = node->now + (ROUND_US << election->timeouts);
    start_vote_round(node);
}

static void finish_pre_vote(selkie_node *node) {
    uint64_t term = terms_next(node);
    if (term == 0) {
        abandon_campaign(node);
        return;
    }
    node->leader.election.term = term;
    if (has_quorum_setting(node)) {
        become_candidate(node);
    } else {
        become_leader(node, NEVER);
    }
}

static bool is_role_justified(const selkie_node *node) {
    const struct leader *leader = &node->leader;
    const struct election *election = &leader->election;
    switch (election->role) {
    case ROLE_PRE_CANDIDATE:
        return is_vacant_for_us(node) && is_free_to_stand(node);
    case ROLE_CANDIDATE:
        return is_vacant_for_us(node) && election->term > leader->terms.highest;
    case ROLE_LEADER:
        return leader->can_lead && voters_is_member(node) && node->now < election->lease_ends &&
               election->term >= leader->terms.highest && election->term > leader->known.candidacy.term;
    case ROLE_FOLLOWER:
        break;
    }
    return true;
}

static void check_role(selkie_node *node) {
    if (!is_role_justified(node)) {
        election_step_down(node);
    }
}

void election_review(selkie_node *node) {
    check_role(node);
    if (node->leader.election.role != ROLE_FOLLOWER) {
        return;
    }
    if (!is_vacant_for_us(node)) {
        turn_cancel(node);
        node->leader.election.timeouts = 0;
    } else if (node->deadlines[DEADLINE_LEADER] == NEVER) {
        wake_at(node, node->now);
    }
}

void election_release_votes(selkie_node *node) {
    struct election *election = &node->leader.election;
    if (election->unreleased != 0) {
        vote_release(node, election->unreleased);
        round_release_all(node, election->unreleased);
        election->unreleased = 0;
        wake_at(node, node->now);
    }
}

/* ---- What each role does. These functions may be called at any time ---- */

static void run_follower(selkie_node *node) {
    const struct election *election = &node->leader.election;
    if (!is_vacant_for_us(node)) {
        return;
    }
    wake_at(node, node->now + VACANCY_CHECK_US);
    if (!is_free_to_stand(node)) {
        turn_cancel(node);
        wake_at(node, vote_free_at(node));
    } else if (node->now < election->retry_at) {
        wake_at(node, election->retry_at);
    } else if (has_quorum_setting(node) && !snapshot_has_term(node, election->term)) {
        snapshot_store_term(node, election->term); /* it could not win, and would only tie up votes */
    } else if (turn_has_come(node)) {
        become_pre_candidate(node);
    }
}

static void run_pre_candidate_without_quorum(selkie_node *node) {
    const struct round *round = &node->leader.round;
    if (node->now - round->started_at >= OBJECTION_WAIT_US) {
        if (round->refused == 0) {
            finish_pre_vote(node);
            return;
        }
        round_start(node, REQUEST_PRE_VOTE, 0, 0);
    }
    wake_at(node, round_send(node));
    wake_at(node, round->started_at + OBJECTION_WAIT_US);
}

static void run_pre_candidate(selkie_node *node) {
    if (is_round_over(node)) {
        round_start(node, REQUEST_PRE_VOTE, 0, 0);
    }
    if (is_quorum(node, node->leader.round.granted)) {
        finish_pre_vote(node);
    } else {
        wake_at(node, round_send(node));
    }
}

static void run_candidate(selkie_node *node) {
    struct election *election = &node->leader.election;
    const struct round *round = &node->leader.round;
    if (node->now >= election->gives_up_at) {
        problem_report(node, PROBLEM_ELECTION, NULL, "voters may be unreachable, or slow to write their snapshots");
        election->timeouts += election->timeouts < TIMEOUTS_MAX;
        abandon_campaign(node);
    } else if (is_round_over(node)) {
        start_vote_round(node);
        wake_at(node, node->now);
    } else if (is_quorum(node, round->granted) && snapshot_has_term(node, election->term)) {
        become_leader(node, round->started_at + LEASE_US);
    } else if (round->refused > 0 &&
               !is_quorum(node, round->voters > round->refused ? round->voters - round->refused : 0)) {
        abandon_campaign(node);
    } else {
        wake_at(node, round_send(node));
    }
}

static void run_leader(selkie_node *node) {
    struct election *election = &node->leader.election;
    const struct round *round = &node->leader.round;
    if (!has_quorum_setting(node)) {
        return;
    }
    SELKIE_ASSERT(node->now < election->lease_ends);
    if (!round->is_open && node->now >= round->started_at + RENEW_AFTER_US) {
        if (!vote_renew(node, election->campaign, election->term)) {
            election_step_down(node);
            return;
        }
        round_start(node, REQUEST_RENEW, election->campaign, election->term);
        (void)round_send(node); /* also with a quorum of 1, so that the other voters know the leader */
    }
    if (round->is_open && is_quorum(node, round->granted)) {
        election->lease_ends = round->started_at + LEASE_US;
        round_close(node);
    }
    wake_at(node, round->is_open ? round_send(node) : round->started_at + RENEW_AFTER_US);
    wake_at(node, election->lease_ends);
}

static void run_role(selkie_node *node) {
    switch (node->leader.election.role) {
    case ROLE_FOLLOWER:
        run_follower(node);
        break;
    case ROLE_PRE_CANDIDATE:
        (has_quorum_setting(node) ? run_pre_candidate : run_pre_candidate_without_quorum)(node);
        break;
    case ROLE_CANDIDATE:
        run_candidate(node);
        break;
    case ROLE_LEADER:
        run_leader(node);
        break;
    }
}

/* A new role starts its work at once. A new follower waits until its votes are released, when the call ends. */
void election_run(selkie_node *node) {
    const struct election *election = &node->leader.election;
    enum role before;
    check_role(node);
    do {
        before = election->role;
        run_role(node);
    } while (election->role != before && election->role != ROLE_FOLLOWER);
}

/* ---- Replies ---- */

/* Without a quorum a pre-vote only looks for a leader that this node does not know yet. A voter of version 0.2 cannot
 * bind itself, so its reply counts as it did in that version. */
static bool counts_as_granted(const selkie_node *node, const struct leader_reply *reply, bool is_legacy) {
    if (!has_quorum_setting(node)) {
        return !reply->knows_leader;
    }
    if (is_legacy) {
        return node->leader.election.role == ROLE_LEADER || !reply->knows_leader;
    }
    return reply->is_granted;
}

void election_receive_reply(selkie_node *node, struct leader_reply reply, bool is_legacy) {
    reply.is_granted = counts_as_granted(node, &reply, is_legacy);
    if (!round_count(node, &reply)) {
        return;
    }
    terms_note_leader(node, reply.highest_term);
    if (node->leader.election.role != ROLE_LEADER) {
        terms_raise_floor(node, reply.term_floor);
    }
    election_run(node);
}
