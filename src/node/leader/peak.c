#include "node/leader/peak.h"

#include "base/minmax.h"
#include "node/core/state.h"
#include "node/snapshot/remembered.h"

static bool exceeds_quorum(const struct peak *peak) {
    return peak->quorum != 0 && peak->voters / 2 >= peak->quorum;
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

uint32_t peak_in_force(const selkie_node *node, const struct election *election) {
    if (election->own.record.set.current.count > 0 || !exceeds_quorum(&election->peak)) {
        return 0;
    }
    struct peak peak = election->peak;
    if (turn_has_all_member_data(node)) { /* the engine drops the data of a voter that restarts */
        peak.voters = min_u32(peak.voters, count_known_voters(node, election));
    }
    return exceeds_quorum(&peak) ? peak.voters : 0;
}

bool peak_is_reached(const selkie_node *node, const struct election *election, uint32_t votes) {
    const uint64_t peak = peak_in_force(node, election);
    return election->campaign.role == ROLE_LEADER ? 2 * (uint64_t)votes >= peak : 2 * (uint64_t)votes > peak;
}

bool peak_allows_pre_vote(const selkie_node *node, const struct election *election) {
    const uint32_t peak = peak_in_force(node, election);
    return peak == 0 || voters_count_active(node, election).alive > peak / 2;
}
