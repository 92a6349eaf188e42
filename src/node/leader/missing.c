#include "node/leader/missing.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/minmax.h"
#include "node/core/state.h"
#include "node/snapshot/remembered.h"
#include "selkie/private/voters.h"

#define RECOUNT_US SELKIE_S(1)

struct missing {
    uint32_t count;
    struct seat_list seats; /* empty if the peak is what the active voters do not reach */
};

static bool awaits_leader(const selkie_node *node, const struct election *election) {
    return election->is_voter && voters_can_take_part(node) && leadership_find(node, election, node->now).term == 0;
}

static bool has_seat(const struct voter_set *set, const struct supporter *voter) {
    return voter_set_find(set, voter->id) != NULL || voter_set_find(set, voter->stopped_id) != NULL ||
           seat_list_has_name(&set->current, voter->name) || seat_list_has_name(&set->next, voter->name);
}

/* We know the ID of a voter only if it has granted our PreVote. Any other counts as the holder of the seat with its
 * name. */
static void add_active_voters(const selkie_node *node, const struct election *election, struct support *support,
                              bool are_seated) {
    struct selkie_cursor cursor = {};
    for (struct voter voter; support->count < SUPPORTERS_MAX && voters_next(node, election, &cursor, &voter);) {
        const struct grant *grant = grants_find_recent(node, election, voter.member.slot);
        const struct supporter by_name = {.name = voters_seat_name(node, election, &voter.member)};
        const struct supporter *supporter = grant != NULL ? &grant->voter : &by_name;
        if (has_seat(&election->own.record.set, supporter) == are_seated) {
            support->supporters[support->count++] = *supporter;
        }
    }
}

/* Supposes that all active voters grant a round, and that all waits have ended. */
static struct missing find_missing(const selkie_node *node, const struct election *election) {
    if (!awaits_leader(node, election)) {
        return (struct missing){};
    }
    const uint32_t peak = peak_in_force(node, election), active = voters_count_active(node, election).listed;
    if (active <= peak / 2) {
        return (struct missing){.count = peak - active};
    }
    struct support support = grants_own_support(node, election);
    support.now = NEVER;
    add_active_voters(node, election, &support, true); /* these first, because there may be no space for all */
    add_active_voters(node, election, &support, false);
    const struct seat_list seats = voter_set_find_lacking(&election->own.record.set, &support);
    return (struct missing){seats.count, seats};
}

/* A voter that has only just started has not found the others yet. */
static struct missing find_missing_in_known_cluster(const selkie_node *node, const struct election *election) {
    const bool is_known = awaits_leader(node, election) && turn_knows_cluster(node, election);
    return is_known ? find_missing(node, election) : (struct missing){};
}

uint32_t missing_count_known(const selkie_node *node, const struct election *election) {
    if (election->is_voter) {
        return find_missing_in_known_cluster(node, election).count;
    }
    uint32_t count = 0;
    struct selkie_cursor cursor = {};
    for (struct voter voter; known_leader_term(election) == 0 && voters_next(node, election, &cursor, &voter);) {
        count = max_u32(count, voter.entry.missing_count);
    }
    return count;
}

void missing_review(selkie_node *node, struct election *election) {
    if (!awaits_leader(node, election)) {
        election->missing_count = 0;
    } else if (election->timers[ELECTION_TIMER_MISSING] == NEVER) {
        timers_lower(node, election, ELECTION_TIMER_MISSING, node->now + RECOUNT_US);
    }
}

static void log_voters(const selkie_node *node, const struct election *election, uint32_t count, const char *what) {
    char line[300];
    snprintf(line, sizeof line, "in the election %s, %" PRIu32 " missing %s %s", election->name, count,
             count == 1 ? "voter" : "voters", what);
    if (node->host.log != NULL) {
        node->host.log(node->host.ctx, SELKIE_LOG_WARNING, line);
    }
}

void missing_recount(selkie_node *node, struct election *election) {
    const uint32_t count = find_missing_in_known_cluster(node, election).count;
    if (count > 0 && election->missing_count == 0) {
        log_voters(node, election, count, "must return or be dropped before a leader can be elected");
    }
    election->missing_count = count;
}

void missing_repeat_stop(selkie_node *node, struct election *election, const struct selkie_member *member) {
    const struct voter_record *own = &election->own.record;
    const bool is_former_voter = !election->is_voter && own->set.term != 0;
    if (!is_former_voter || !voters_can_take_part(node) || !trust_allows(node, RIGHT_VOTE, election->name) ||
        voters_entry_of(node, election, member).missing_count == 0) {
        return;
    }
    if (voter_set_find(&own->set, own->id) == NULL) {
        own_record_announce(node, election);
        return;
    }
    /* We have crashed as a voter, and started without the election. So we do not know the length of our last vote. */
    const uint64_t free_at = node->created_at + vote_length(SELKIE_NODE_LEASE_MAX - LEASE_US);
    own_record_stop(node, election, free_at);
}

/* ---- Dropping ---- */

/* The vote of a missing voter may support a lease that began just before the voter was lost, so its seat gets a wait.
 * If voters are then missing that hold no seat, we begin anew with one seat, which only carries that wait. */
static void drop(selkie_node *node, struct election *election, const struct missing *missing) {
    struct voter_set *set = &election->own.record.set;
    const uint64_t free_at = node->now + vote_length(election->settings.extension_us);
    FOR_EACH_SEAT (&missing->seats, seat) {
        (void)voter_set_mark_stopped(set, seat->id, free_at);
    }
    const struct missing rest = find_missing(node, election);
    if (rest.count > 0 && seat_list_count_held(&rest.seats) == 0) {
        *set = (struct voter_set){
            .term = election->terms.highest, .number = set->number + 1, .current = {1, {{.free_at = free_at}}}};
    }
    election->missing_count = 0;
    terms_raise_floor(node, election, terms_wall_clock(node));
    own_record_announce(node, election);
    election_follow_voter_set(node, election);
    log_voters(node, election, missing->count, missing->count == 1 ? "is dropped" : "are dropped");
}

void missing_drop_all(selkie_node *node, struct election *election) {
    const struct missing missing = find_missing_in_known_cluster(node, election);
    if (missing.count > 0) {
        drop(node, election, &missing);
    }
}

static struct remembered find_data(const selkie_node *node, const struct member_row *row) {
    struct remembered member;
    remembered_find_data(node, row, &member);
    return member;
}

/* Removes a seat with the name of this member from the list, and returns it in *taken. */
static bool take_seat_of(const selkie_node *node, const struct member_row *row, struct seat_list *list,
                         struct seat *taken) {
    if (list->count == 0) {
        return false;
    }
    const struct remembered member = find_data(node, row);
    const struct seat_name name = seat_name_of(member.data, member.data_size, &row->identity, false);
    FOR_EACH_SEAT (list, seat) {
        if (seat->name.hash == name.hash) {
            *taken = *seat;
            *seat = list->seats[--list->count];
            return true;
        }
    }
    return false;
}

/* Only the node on which the operator has acted does this. The others cannot tell a forced leave from the ordinary
 * leave of a voter that they had lost sight of, and that may have known a later set. */
void missing_drop_member(selkie_node *node, struct election *election, const struct selkie_inet *address) {
    const struct member_row *row = rows_find(node, address);
    struct missing missing = find_missing(node, election);
    struct seat seat;
    if (row != NULL && take_seat_of(node, row, &missing.seats, &seat) && seat_is_held(&seat)) {
        drop(node, election, &(struct missing){1, {1, {seat}}});
    }
}

/* ---- The list of voters ---- */

const char *selkie_voter_state_name(enum selkie_voter_state state) {
    static const char *const names[] = {"leader", "candidate", "ineligible", "suspect", "failed", "missing"};
    return (size_t)state < sizeof names / sizeof *names ? names[state] : "unknown";
}

struct listing {
    const selkie_node *node;
    const struct election *election;
    struct leadership leader;
    struct missing missing; /* without the seats that have been visited */
    bool is_peak_missed;
    selkie_voter_cb *visit;
    void *ctx;
};

static void visit_row(const struct listing *listing, const struct member_row *row, enum selkie_voter_state state) {
    const struct remembered member = find_data(listing->node, row);
    const char *name = tags_read(member.data, member.data_size).name;
    listing->visit(listing->ctx, &(struct selkie_voter){name, &row->identity, state, 0});
}

static enum selkie_voter_state state_of_live_voter(const struct listing *listing, const struct selkie_inet *address,
                                                   bool is_candidate) {
    if (listing->leader.term != 0 && selkie_inet_same_address(address, &listing->leader.address)) {
        return SELKIE_VOTER_LEADER;
    }
    return is_candidate ? SELKIE_VOTER_CANDIDATE : SELKIE_VOTER_INELIGIBLE;
}

static void visit_active_voters(const struct listing *listing) {
    const selkie_node *node = listing->node;
    if (listing->election->is_voter && !node_is_leaving(node)) {
        const bool is_candidate = eligibility_of(listing->election, node->now) == SELKIE_CANDIDACY_CANDIDATE;
        const enum selkie_voter_state state = state_of_live_voter(listing, node_self(node), is_candidate);
        listing->visit(listing->ctx,
                       &(struct selkie_voter){tags_own_name(node), node_self(node), state, listing->missing.count});
    }
    struct selkie_cursor cursor = {};
    for (struct voter voter; voters_next(node, listing->election, &cursor, &voter);) {
        const enum selkie_voter_state state = voter.member.state == SELKIE_SUSPECT
                                                  ? SELKIE_VOTER_SUSPECT
                                                  : state_of_live_voter(listing, &voter.address, voter.can_campaign);
        listing->visit(listing->ctx, &(struct selkie_voter){history_name(node, &voter.member), &voter.address, state,
                                                            listing->leader.term == 0 ? voter.entry.missing_count : 0});
    }
}

static bool is_failed_voter(const struct listing *listing, const struct member_row *row) {
    const bool is_absent = row->standing == SELKIE_STANDING_ABSENT && remembered_is_missed(listing->node, row);
    if (row->standing != SELKIE_STANDING_FAILED && !is_absent) {
        return false;
    }
    const struct remembered member = find_data(listing->node, row);
    return entry_find(member.data, member.data_size, listing->election->name).is_voter;
}

static void visit_failed_voters(struct listing *listing) {
    struct seat seat;
    FOR_EACH_ROW (listing->node, row) {
        if (is_failed_voter(listing, row)) {
            const bool is_missing =
                listing->is_peak_missed || take_seat_of(listing->node, row, &listing->missing.seats, &seat);
            visit_row(listing, row, is_missing ? SELKIE_VOTER_MISSING : SELKIE_VOTER_FAILED);
        }
    }
}

/* A voter can also be missing if it has left or lost its setting, and its stop has not reached us. */
static void visit_other_missing_voters(struct listing *listing) {
    struct seat seat;
    FOR_EACH_ROW (listing->node, row) {
        if (listing->missing.seats.count == 0 || is_failed_voter(listing, row)) {
            continue;
        }
        if (take_seat_of(listing->node, row, &listing->missing.seats, &seat)) {
            visit_row(listing, row, SELKIE_VOTER_MISSING);
        }
    }
    for (uint32_t i = 0; i < listing->missing.seats.count; i++) {
        listing->visit(listing->ctx, &(struct selkie_voter){"", NULL, SELKIE_VOTER_MISSING, 0});
    }
}

void selkie_node_visit_voters(const selkie_node *node, const char *name, selkie_voter_cb *visit, void *ctx) {
    const struct election *election = table_find(node, name);
    if (election == NULL) {
        return;
    }
    const struct missing missing = find_missing_in_known_cluster(node, election);
    struct listing listing = {.node = node,
                              .election = election,
                              .leader = leadership_find(node, election, node->host.now(node->host.ctx)),
                              .missing = missing,
                              .is_peak_missed = missing.count > missing.seats.count,
                              .visit = visit,
                              .ctx = ctx};
    visit_active_voters(&listing);
    visit_failed_voters(&listing);
    visit_other_missing_voters(&listing);
}

uint32_t selkie_node_votes_needed(const selkie_node *node, const char *name) {
    const struct election *election = table_find(node, name);
    if (election == NULL || !election->is_voter) {
        return 0;
    }
    const uint32_t voters =
        max_u32(peak_in_force(node, election), seat_list_count_held(&election->own.record.set.current));
    return max_u32(election->quorum, voters / 2 + 1);
}
