#include "node/leader/turn.h"

#include <sodium.h>
#include <string.h>

#include "node/census/seed_count.h"
#include "node/core/state.h"
#include "node/leader/voters.h"

#define TURN_US SELKIE_S(1)           /* between two candidates */
#define JOIN_GRACE_US SELKIE_MS(1500) /* after joining, until a node knows the other members */
#define SEED_WAIT_US SELKIE_S(15)     /* for seeds that do not answer */
#define DATA_WAIT_US SELKIE_S(10)     /* for the data of a member, which may be the leader */

#define DOUBTFUL_US SELKIE_S(60) /* after our lease has run out */
#define DOUBTFUL_WAIT_US                                                                                               \
    SELKIE_S(3) /* fixed, because a growing back-off leaves a cluster of slow candidates without a leader */

_Static_assert(crypto_shorthash_KEYBYTES == sizeof((struct turn *)0)->key, "a key of SipHash");

struct rank {
    uint8_t priority;
    uint64_t score;
};

void turn_notify(selkie_node *node, const struct selkie_notification *notification) {
    if (notification->kind == SELKIE_NOTIFY_ACTIVE && node->leader.joined_at == NEVER) {
        node->leader.joined_at = node->now;
    }
}

void turn_begin_seed_wait(selkie_node *node, struct election *election) {
    election->turn.seed_wait_began = node->now;
}

void turn_clear_vacancy(struct election *election) {
    election->turn.vacant_since = NEVER;
}

/* ---- Does this node know enough to tell that nobody leads? (P36.16) ---- */

static uint64_t time_since_first_seen(const selkie_node *node, const struct selkie_member *member) {
    const struct member_row *row = rows_at(node, member->slot);
    return row != NULL ? node->now - row->known_since : NEVER;
}

/* We wait at most DATA_WAIT_US for each member. */
bool turn_has_all_member_data(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (selkie_next(node->engine, &cursor, &member)) {
        size_t size;
        if (member.state != SELKIE_DOWN && selkie_member_data(node->engine, member.identity, &size) == NULL &&
            time_since_first_seen(node, &member) < DATA_WAIT_US) {
            return false;
        }
    }
    return true;
}

bool turn_knows_cluster(const selkie_node *node, const struct election *election) {
    const struct turn *turn = &election->turn;
    if (node->leader.joined_at == NEVER) {
        const struct seed_count seeds = seed_count_take(node, NULL);
        const bool has_other_seed = seeds.has_remote || seeds.has_local || seeds.has_lan;
        return node->now - turn->seed_wait_began >= (has_other_seed ? SEED_WAIT_US : JOIN_GRACE_US);
    }
    return node->now - node->leader.joined_at >= JOIN_GRACE_US && turn_has_all_member_data(node);
}

/* ---- The order (P36.32) ---- */

static uint64_t voter_score(const struct election *election, const struct selkie_inet *address) {
    unsigned char input[SELKIE_INET_ADDR_SIZE + 1] = {0}, hash[crypto_shorthash_BYTES];
    struct selkie_reader reader = {hash, sizeof hash, false};
    uint64_t score = 0;
    memcpy(input, address, SELKIE_INET_ADDR_SIZE);
    crypto_shorthash(hash, input, sizeof input, election->turn.key);
    selkie_get_u64(&reader, &score);
    return score;
}

static struct rank own_rank(const selkie_node *node, const struct election *election) {
    return (struct rank){election->settings.priority, voter_score(election, node_self(node))};
}

static struct rank rank_of(const struct election *election, const struct voter *voter) {
    return (struct rank){voter->entry.priority, voter_score(election, &voter->address)};
}

static bool outranks(struct rank one, struct rank other) {
    return one.priority != other.priority ? one.priority > other.priority : one.score > other.score;
}

/* Counts the candidates that rank above this node, and so may stand before it. A member that has only just joined is
 * not ready to stand yet, so it counts only if its priority is higher than ours. */
static uint32_t count_candidates_ahead(const selkie_node *node, const struct election *election) {
    const struct rank own = own_rank(node, election);
    struct selkie_cursor cursor = {0};
    struct voter voter;
    uint32_t count = 0;
    while (voters_next(node, election, &cursor, &voter)) {
        bool may_go_first =
            voter.entry.priority > own.priority || time_since_first_seen(node, &voter.member) >= JOIN_GRACE_US;
        if (voter.can_campaign && may_go_first && outranks(rank_of(election, &voter), own)) {
            count++;
        }
    }
    return count;
}

/* ---- Doubtful voters (P44.10) ---- */

void turn_note_expired_lease(selkie_node *node, struct election *election) {
    election->turn.doubtful_until = node->now + DOUBTFUL_US;
}

static bool has_other_candidate(const selkie_node *node, const struct election *election) {
    struct selkie_cursor cursor = {0};
    struct voter voter;
    while (voters_next(node, election, &cursor, &voter)) {
        if (voter.can_campaign) {
            return true;
        }
    }
    return false;
}

static bool is_impaired(const selkie_node *node, const struct selkie_inet *address) {
    return availability_of(node, address) == AVAILABILITY_IMPAIRED;
}

/* Returns how much longer this node waits before it stands, so that healthy candidates go first. It waits longer while
 * it is *doubtful*: while it is impaired, and for DOUBTFUL_US after its lease has run out. */
static uint64_t extra_wait_if_doubtful(const selkie_node *node, const struct election *election) {
    const bool is_doubtful = node->now < election->turn.doubtful_until || is_impaired(node, node_self(node));
    return is_doubtful && has_other_candidate(node, election) ? DOUBTFUL_WAIT_US : 0;
}

/* ---- The successor (P36.37) ---- */

/* Returns true if another member has this score and can campaign. */
static bool is_candidate_with_score(const selkie_node *node, const struct election *election, uint64_t score) {
    struct selkie_cursor cursor = {0};
    struct voter voter;
    while (voters_next(node, election, &cursor, &voter)) {
        if (voter.can_campaign && voter_score(election, &voter.address) == score) {
            return true;
        }
    }
    return false;
}

/* Each term counts only once, so that the repetitions of a Release do not prolong the wait. */
void turn_note_successor(selkie_node *node, struct election *election, const struct leader_request *release) {
    struct turn *turn = &election->turn;
    if (release->successor != 0 && release->term > turn->successor.after_term) {
        turn->successor.score = release->successor;
        turn->successor.after_term = release->term;
        turn->successor.until = node->now + YIELD_US;
    }
}

static bool has_successor(const selkie_node *node, const struct election *election) {
    const struct turn *turn = &election->turn;
    return node->now < turn->successor.until && turn->successor.after_term == election->terms.highest;
}

bool turn_is_yielding(const selkie_node *node, const struct election *election) {
    return has_successor(node, election) && is_candidate_with_score(node, election, election->turn.successor.score);
}

/* The successor of a handover stands at once. Any other node first waits until it knows the cluster well enough to tell
 * that nobody leads, and until no successor has precedence. It then waits TURN_US for each candidate that ranks higher,
 * and longer if it is impaired or has recently lost a lease. */
bool turn_has_come(selkie_node *node, struct election *election) {
    struct turn *turn = &election->turn;
    if (has_successor(node, election) && turn->successor.score == own_rank(node, election).score) {
        return true;
    }
    if (!turn_knows_cluster(node, election) || turn_is_yielding(node, election)) {
        return false;
    }
    if (turn->vacant_since == NEVER) {
        turn->vacant_since = node->now;
    }
    const uint64_t wait_us = count_candidates_ahead(node, election) * TURN_US + extra_wait_if_doubtful(node, election);
    return node->now - turn->vacant_since >= wait_us;
}

/* ---- Handovers ---- */

#define HANDOVER_REPEAT_US SELKIE_MS(250)
#define TRANSFER_FOR_US SELKIE_S(5)

/* ---- Any member ---- */

struct successor {
    bool is_healthy;
    struct rank rank;
};

/* P44.11: a candidate that is not impaired is better, whatever its rank. */
static struct successor better_successor(struct successor one, struct successor other) {
    if (one.is_healthy != other.is_healthy) {
        return one.is_healthy ? one : other;
    }
    return outranks(one.rank, other.rank) ? one : other;
}

/* Chooses the successor for a handover: the candidate at `to`, or if `to` is NULL the best candidate other than the
 * leader. Returns the successor's score, which identifies it, or 0 if there is none. This node is considered first,
 * because voters_next yields only the other members. */
static uint64_t choose_successor(const selkie_node *node, const struct election *election,
                                 const struct leadership *leader, const struct selkie_inet *to) {
    struct successor best = {0};
    const bool is_self_candidate =
        !leader->is_self && eligibility_of(election, node->now) == SELKIE_CANDIDACY_CANDIDATE;
    const bool is_self_wanted = to == NULL || selkie_inet_same_address(to, node_self(node));
    if (is_self_candidate && is_self_wanted) {
        best = (struct successor){.is_healthy = !is_impaired(node, node_self(node)), .rank = own_rank(node, election)};
    }
    struct selkie_cursor cursor = {0};
    struct voter voter;
    while (voters_next(node, election, &cursor, &voter)) {
        bool is_wanted = to != NULL ? selkie_inet_same_address(to, &voter.address)
                                    : !selkie_inet_same_address(&leader->address, &voter.address);
        if (is_wanted && voter.can_campaign) {
            const struct successor candidate = {!is_impaired(node, &voter.address), rank_of(election, &voter)};
            best = better_successor(candidate, best);
        }
    }
    return best.rank.score;
}

/* Asks the leader to hand over to `to`, or to the best candidate if `to` is NULL. A Transfer has no reply, so it is
 * repeated for TRANSFER_FOR_US. If this node leads, it handles the Transfer directly. */
int handover_request(selkie_node *node, struct election *election, const struct selkie_inet *to) {
    const struct leadership leader = leadership_find(node, election, node->now);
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
        handover_receive_transfer(node, election, &transfer, true);
    } else {
        election->handover.transfer = (struct repeated_request){transfer, node->now + TRANSFER_FOR_US};
        handover_repeat(node, election);
    }
    return 0;
}

/* ---- The leader ---- */

/* Records the successor, which makes this leader resign in the next election_review. `is_own` means that this node
 * itself asked for the handover. P36.36: a Transfer must name our current term, so that a delayed one cannot end a
 * later term. It is also ignored unless we know its successor as a candidate. */
void handover_receive_transfer(selkie_node *node, struct election *election, const struct leader_request *transfer,
                               bool is_own) {
    if (transfer->term == leadership_own_term(election, node->now) && transfer->term != 0 &&
        is_candidate_with_score(node, election, transfer->successor)) {
        if (election->handover.successor != transfer->successor) { /* log only the first of its repetitions */
            voters_log_request(node, election, is_own, "asked for a handover");
        }
        election->handover.successor = transfer->successor;
    }
}

/* Sends the Release. If it names a successor, it is repeated for as long as the other candidates let that successor go
 * first. */
void handover_release(selkie_node *node, struct election *election, uint64_t campaign) {
    struct handover *handover = &election->handover;
    /* The Release carries the highest term. If that is not our term, the voters would take our successor for the choice
     * of a later leader, so we name none. */
    const bool has_higher_term = election->campaign.led_term != election->terms.highest;
    const struct leader_request release = {.type = REQUEST_RELEASE,
                                           .successor = has_higher_term ? 0 : handover->successor,
                                           .campaign = campaign,
                                           .term = election->terms.highest};
    handover->successor = 0;
    if (release.successor != 0) { /* P36.37 */
        turn_note_successor(node, election, &release);
        handover->release = (struct repeated_request){release, node->now + YIELD_US};
        timers_lower(node, election, ELECTION_TIMER_HANDOVER, node->now + HANDOVER_REPEAT_US);
    }
    round_release_all(node, election, &release);
    if (election->settings.extension_us != 0) {
        /* P36.24: a loss would cost the whole of the longer lease, and our process may exit before any timer. */
        round_release_all(node, election, &release);
    }
}

/* ---- Retransmission ---- */

static bool is_still_wanted(const selkie_node *node, const struct repeated_request *repeated, uint64_t term) {
    return node->now < repeated->until && repeated->request.term == term && voters_can_take_part(node);
}

/* Repeats our Transfer to the leader and our Release to the voters, each until its time is over or the term has
 * changed. */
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
