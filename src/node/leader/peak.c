#include "node/leader/peak.h"

#include "base/minmax.h"
#include "base/panic.h"
#include "node/core/state.h"
#include "node/leader/voters.h"
#include "node/snapshot/remembered.h"

/* The length of a round that counts the voters. A peak shrinks with time, so it is reviewed as often. */
#define REVIEW_US SELKIE_S(1)

/* Longer than it takes to suspect the voters behind a new network partition. */
#define SHRINK_AFTER_US SELKIE_S(15)

/* ---- The voters. Each count includes this node if it votes ---- */

struct active_voters {
    uint32_t listed; /* alive or suspect */
    uint32_t alive;
};

static struct active_voters count_active_voters(const selkie_node *node, const struct election *election) {
    struct active_voters count = {.listed = election->is_voter, .alive = election->is_voter};
    struct selkie_cursor cursor = {0};
    struct voter voter;
    while (voters_next(node, election, &cursor, &voter)) {
        count.listed++;
        if (voter.member.state == SELKIE_ALIVE) {
            count.alive++;
        }
    }
    return count;
}

/* Counts the voters that may be running. After a restart in a network partition, the engine does not list those on the
 * other side, so this counts the members that a snapshot would keep. */
static uint32_t count_known_voters(const selkie_node *node, const struct election *election) {
    struct remembered member;
    uint32_t count = election->is_voter;
    FOR_EACH_ROW (node, row) {
        if (!remembered_describe(node, row, &member) || member.status == SELKIE_MEMBER_LEFT) {
            continue;
        }
        remembered_find_data(node, row, &member); /* gossip can bring a member's new generation without its data */
        if (entry_find(member.data, member.data_size, election->name).is_voter) {
            count++;
        }
    }
    return count;
}

static bool is_too_many_for_quorum(const struct peak *peak, uint32_t voters) {
    return voters / 2 >= peak->quorum;
}

/* ---- Raising and lowering ---- */

static void record_peak(selkie_node *node, struct peak *peak, uint32_t voters) {
    const uint32_t recorded = is_too_many_for_quorum(peak, voters) ? voters : 0;
    if (recorded != peak->recorded) {
        peak->recorded = recorded;
        snapshot_change(node, true);
    }
}

void peak_restore(selkie_node *node, struct election *election, uint32_t quorum, uint32_t voters) {
    struct peak *peak = &election->peak;
    peak->quorum = quorum;
    if (quorum != 0 && is_too_many_for_quorum(peak, voters)) {
        peak->recorded = peak->voters = voters;
        peak->shrinks_at = node->now + SHRINK_AFTER_US;
    }
}

/* P36.46: the next review ends a peak of which this quorum is a majority. Any other quorum keeps the peak, because it
 * may have been set during a network partition. */
void peak_apply_quorum(struct election *election) {
    SELKIE_ASSERT(election->is_voter && election->quorum != 0);
    election->peak.quorum = election->quorum;
}

/* P36.42, P36.45. A voter that leaves stops counting immediately, but the record falls only when no voter can be behind
 * a network partition. Otherwise the voters of one side would lose their peak by restarting one after another. */
static void update_peak(selkie_node *node, struct election *election, uint32_t alive) {
    struct peak *peak = &election->peak;
    uint32_t known = count_known_voters(node, election);
    if (!turn_has_all_member_data(node)) {
        known = max_u32(known, peak->voters); /* the engine drops the data of a voter that restarts */
    }
    const uint32_t answered = peak->round.is_open ? 1 + peak->round.granted + peak->round.refused : 0;
    record_peak(node, peak, max_u32(peak->recorded, min_u32(answered, known)));
    if (known >= peak->recorded || alive < known) {
        peak->shrinks_at = node->now + SHRINK_AFTER_US;
    } else if (node->now >= peak->shrinks_at) {
        record_peak(node, peak, known);
    }
    const uint32_t voters = min_u32(peak->recorded, known);
    peak->voters = is_too_many_for_quorum(peak, voters) ? voters : 0;
}

/* P36.42: a round asks each voter only once. A retransmission could reach a voter that has started since, and count it
 * together with its predecessor. */
static void count_running_voters(selkie_node *node, struct election *election) {
    struct round *round = &election->peak.round;
    if (!round->is_open || node->now - round->started_at >= REVIEW_US) {
        round_start(node, election, round, REQUEST_PRE_VOTE, 0, 0);
    }
    const uint64_t next_batch_at = round->has_asked_all ? NEVER : round_send(node, election, round);
    timers_lower(node, election, ELECTION_TIMER_PEAK,
                 round->has_asked_all ? round->started_at + REVIEW_US : next_batch_at);
}

/* Without a peak, the delay lets the member data of a replacement arrive, and saves a review for each change. */
void peak_schedule_review(selkie_node *node, struct election *election) {
    if (election->peak.recorded != 0) {
        timers_lower(node, election, ELECTION_TIMER_PEAK, node->now);
    } else if (election->is_voter) {
        timers_lower(node, election, ELECTION_TIMER_PEAK, node->now + REVIEW_US);
    }
}

void peak_review(selkie_node *node, struct election *election) {
    struct peak *peak = &election->peak;
    const struct active_voters active = count_active_voters(node, election);
    const bool takes_part = voters_can_take_part(node);
    if (takes_part && (peak->recorded != 0 || peak->round.is_open)) {
        update_peak(node, election, active.alive);
    }
    const bool may_rise = active.listed > peak->recorded && is_too_many_for_quorum(peak, active.listed);
    if (takes_part && election->is_voter && may_rise) {
        count_running_voters(node, election);
    } else {
        round_close(&peak->round);
    }
    if (peak->recorded != 0) {
        timers_lower(node, election, ELECTION_TIMER_PEAK, node->now + REVIEW_US);
    }
}

/* ---- Votes ---- */

uint32_t peak_votes_to_elect(const struct election *election) {
    return max_u32(election->quorum, election->peak.voters / 2 + 1); /* P36.43 */
}

uint32_t peak_votes_to_renew(const struct election *election) {
    return max_u32(election->quorum, election->peak.voters - election->peak.voters / 2); /* P36.43 */
}

/* P36.44: the candidate may have no peak, because it is new, has lost its snapshot, or runs an earlier version. */
bool peak_allows_pre_vote(const selkie_node *node, const struct election *election) {
    return election->peak.voters == 0 || count_active_voters(node, election).alive > election->peak.voters / 2;
}
