/* The rules of the voter set as a state machine. It reports if two leases overlap, or if a term does not rise.
 *
 * It assumes nothing about membership: any voter may stand, stop or crash at any time, and may do nothing for any time.
 * A leader may choose any next list (P36.55). Turns, refused PreVotes and the extra grants of a bootstrap (P36.53) only
 * prevent campaigns, so they are left out.
 *
 * There is no clock. A vote may become free at any moment, and each lease and round that counts the vote ends first.
 * lease.pml checks that the timers ensure this order. It also covers Releases and longer leases. Likewise, the wait of
 * a stopped seat ends exactly when the last vote of its ID is free, even if the voter forgot that vote in a crash.
 *
 * A request, its grant and the reply are one action. A late reply has the same effect as a round that finishes late.
 *
 * Each voter has a name of its own and keeps its snapshot, no operator drops a voter, and all voters follow these
 * rules. So the exceptions 3 to 5 of elections.md cannot occur. */
#include "voter_set.h"

#include <string.h>

enum { FIRST_TERM = 1, ALL_NAMES = (1 << MAX_VOTERS) - 1 };

static_assert(MAX_VOTERS * IDS_PER_VOTER <= 8 * sizeof(id_set));
static_assert(sizeof(struct voter) ==
                  3 * sizeof(struct record) + sizeof(struct campaign) + sizeof(struct vote) + sizeof(id_set),
              "padding would make equal states differ");

static name_set names_of(id_set ids) {
    name_set names = 0;
    for (unsigned stops = 0; stops < IDS_PER_VOTER; stops++) {
        names |= (ids >> (stops * MAX_VOTERS)) & ALL_NAMES;
    }
    return names;
}

static id_set seated_ids(const struct voter_set *set) {
    return set->current.ids | set->next.ids;
}

static bool has_next_list(const struct voter_set *set) {
    return set->next.names != 0;
}

/* P36.47 */
static bool is_newer(const struct voter_set *set, const struct voter_set *other) {
    if (set->term != other->term) {
        return set->term > other->term;
    }
    return set->number > other->number;
}

/* Marks the seats of these IDs as stopped. A set remembers no stop of an ID that has no seat. */
static void mark_stopped(struct voter_set *set, id_set ids) {
    set->stopped = (set->stopped | ids) & seated_ids(set);
}

static void raise_floor(struct record *record, uint16_t floor) {
    if (floor > record->floor) {
        record->floor = floor;
    }
}

/* ---- Snapshots. Without crashes, each record counts as stored immediately, which saves states. ---- */

static void store_record(const struct scenario *scenario, struct voter *voter) {
    if (scenario->max_crashes > 0) {
        voter->snapshot = voter->record;
    }
}

static bool has_unstored_changes(const struct scenario *scenario, const struct voter *voter) {
    return scenario->max_crashes > 0 && memcmp(&voter->record, &voter->snapshot, sizeof voter->record) != 0;
}

static bool has_stored_version(const struct scenario *scenario, const struct voter *voter) {
    return scenario->max_crashes == 0 || !is_newer(&voter->record.set, &voter->snapshot.set);
}

/* ---- Records ---- */

/* The votes for the campaign stay bound, because its Release may be lost. */
static void end_campaign(struct state *state, unsigned name) {
    state->voters[name].campaign = (struct campaign){};
    for (unsigned other = 0; other < MAX_VOTERS; other++) {
        struct vote *vote = &state->voters[other].vote;
        if (vote->candidate == name) {
            *vote = (struct vote){.bound_id = vote->bound_id, .candidate = NOBODY};
        }
    }
}

/* P36.50 */
static void merge_record(const struct scenario *scenario, struct state *state, unsigned name,
                         const struct record *received) {
    struct record *own = &state->voters[name].record;
    const id_set known_stops = own->set.stopped;
    const bool has_new_version = is_newer(&received->set, &own->set);
    if (has_new_version) {
        own->set = received->set;
    }
    mark_stopped(&own->set, known_stops | own->stopped_id | received->set.stopped | received->stopped_id);
    const bool has_new_stop = (own->set.stopped & ~known_stops) != 0;
    if (!has_new_version && !has_new_stop) {
        return;
    }

    /* Later rounds can leave out the voter that stopped, which may be the only voter that knew the latest term. */
    if (has_new_version || scenario->mutant != STOP_WITHOUT_FLOOR) {
        raise_floor(own, received->floor);
    }
    const enum role role = state->voters[name].campaign.role;
    if (role == CANDIDATE && scenario->mutant != CAMPAIGN_SURVIVES_UPDATE) {
        /* The candidate chose its term before it knew that floor. */
        end_campaign(state, name);
    } else if (role == LEADER && has_new_version) {
        /* Another member has led since (P36.23). */
        end_campaign(state, name);
    }
}

/* ---- Counting grants ---- */

/* P36.51: returns the IDs of the held seats whose holders are among the grants. No voter loses its snapshot, so a voter
 * that takes a seat by its name always has a stopped ID, and is no holder. */
static id_set granting_holders(const struct scenario *scenario, id_set held, id_set grants) {
    if (scenario->mutant != NAME_MAKES_HOLDER) {
        return held & grants;
    }
    id_set ids_of_same_names = 0;
    for (unsigned stops = 0; stops < IDS_PER_VOTER; stops++) {
        ids_of_same_names |= (id_set)(names_of(grants) << (stops * MAX_VOTERS));
    }
    return held & ids_of_same_names;
}

static bool quorum_exceeds_half(const struct scenario *scenario, const struct list *list) {
    return 2 * scenario->quorum > count_names(list->names);
}

/* P36.52, "most seats" */
static bool has_most_seats(const struct scenario *scenario, const struct list *list, id_set held, id_set grants) {
    const name_set taken = names_of(grants) & list->names;
    const unsigned taken_seats = count_names(taken);
    const unsigned other_seats = count_names(list->names) - taken_seats;
    const bool wins_tie = has_name(taken, list->first) || scenario->mutant == HALF_IS_ENOUGH;
    if (taken_seats < other_seats || (taken_seats == other_seats && !wins_tie)) {
        return false;
    }
    if (granting_holders(scenario, held, grants) != 0) {
        return true;
    }
    const bool needs_holder = held != 0 && !quorum_exceeds_half(scenario, list);
    if (needs_holder) {
        /* These grants share no voter with a round of all holders. */
        return scenario->mutant == NO_HOLDER_NEEDED;
    }
    return scenario->allows.returned_voters;
}

/* P36.52: tells whether the campaign of this voter must still wait for one of the stopped IDs. */
static bool must_wait(const struct scenario *scenario, const struct state *state, unsigned name, id_set stopped) {
    const bool is_leader = state->voters[name].campaign.role == LEADER;
    if (scenario->mutant == STOP_WITHOUT_WAIT || (is_leader && scenario->mutant == LEADER_NEVER_WAITS)) {
        return false;
    }
    for (unsigned other = 0; other < scenario->voters; other++) {
        const struct vote *vote = &state->voters[other].vote;
        /* A real leader concludes this from the age of the ID's grant, so it skips the wait in fewer cases. */
        const bool is_for_this_leader = is_leader && vote->candidate == name;
        if ((vote->bound_id & stopped) != 0 && !is_for_this_leader) {
            return true;
        }
    }
    return false;
}

/* P36.52 */
static bool satisfies_list(const struct scenario *scenario, const struct state *state, unsigned name,
                           const struct list *list, id_set grants) {
    const id_set stopped = list->ids & state->voters[name].record.set.stopped;
    const id_set held = list->ids & ~stopped;
    if (has_most_seats(scenario, list, held, grants)) {
        return true;
    }
    const bool has_returned = state->voters[name].record.stopped_id != 0;
    const bool all_stopped_together = held == 0 && count_names(list->names) > 1 && has_returned;
    if (all_stopped_together) {
        return false;
    }
    const bool has_all_holders = granting_holders(scenario, held, grants) == held;
    return has_all_holders && !must_wait(scenario, state, name, stopped);
}

/* P36.52 */
static bool satisfies_set(const struct scenario *scenario, const struct state *state, unsigned name, id_set grants) {
    const struct voter_set *set = &state->voters[name].record.set;
    const bool bootstraps = seated_ids(set) == set->stopped; /* P36.53 */
    if (bootstraps && !scenario->allows.bootstrap) {
        return false;
    }
    if (!satisfies_list(scenario, state, name, &set->current, grants)) {
        return false;
    }
    return !has_next_list(set) || satisfies_list(scenario, state, name, &set->next, grants);
}

/* P36.18 */
static bool has_quorum(const struct scenario *scenario, const struct state *state, unsigned name) {
    const id_set grants = state->voters[name].campaign.grants;
    return count_names(names_of(grants)) >= scenario->quorum && satisfies_set(scenario, state, name, grants);
}

/* ---- Voting ---- */

static bool may_grant(const struct scenario *scenario, const struct state *state, unsigned name, unsigned candidate) {
    const struct voter *voter = &state->voters[name];
    const struct voter *sender = &state->voters[candidate];
    const bool is_repeated = voter->vote.candidate == candidate && !voter->vote.is_forgotten;
    if (voter->vote.bound_id != 0 && !is_repeated) {
        return false; /* P36.4, P36.5 */
    }
    if (sender->campaign.role == CANDIDATE && sender->campaign.term <= voter->record.floor && !is_repeated) {
        return false; /* P36.6 */
    }
    if (is_newer(&voter->record.set, &sender->record.set)) {
        return scenario->mutant == GRANTS_OLDER_VERSION; /* P36.50 */
    }
    return true;
}

/* Binds the voter, and adds its grant to the candidate's round. */
static void grant_request(const struct scenario *scenario, struct state *state, unsigned name, unsigned candidate) {
    struct voter *voter = &state->voters[name];
    struct campaign *campaign = &state->voters[candidate].campaign;
    voter->vote = (struct vote){.bound_id = voter->id, .candidate = (uint8_t)candidate};
    raise_floor(&voter->record, campaign->term);
    campaign->grants |= voter->id;
    if (campaign->role == CANDIDATE) {
        store_record(scenario, voter); /* P36.7 */
        return;
    }
    const bool counts_for_commit = has_stored_version(scenario, voter) || scenario->mutant == COMMIT_WITHOUT_STORING;
    if (!campaign->is_committed && counts_for_commit) {
        campaign->stored_grants |= voter->id; /* P36.54 */
    }
}

/* P36.49: both the request and the reply carry a record. */
static void get_grant(const struct scenario *scenario, struct state *state, unsigned name, unsigned peer) {
    const struct record *own = &state->voters[name].record;
    const struct record *of_peer = &state->voters[peer].record;
    merge_record(scenario, state, peer, own);
    grant_request(scenario, state, peer, name);
    /* Only GRANTS_OLDER_VERSION grants with a newer set. That set in the reply would end the campaign, and so hide the
     * mutant. */
    if (!is_newer(&of_peer->set, &own->set)) {
        merge_record(scenario, state, name, of_peer);
    }
}

/* P36.19, P36.21: a round begins with the voter's own grant. */
static void start_round(const struct scenario *scenario, struct state *state, unsigned name) {
    struct campaign *campaign = &state->voters[name].campaign;
    campaign->grants = 0;
    campaign->stored_grants = 0;
    grant_request(scenario, state, name, name);
}

/* The peer is the voter with the highest floor among those that replied to the PreVote. */
static void stand(const struct scenario *scenario, struct state *state, unsigned name, unsigned peer) {
    struct voter *voter = &state->voters[name];
    const struct record reply = state->voters[peer].record;
    merge_record(scenario, state, name, &reply);
    raise_floor(&voter->record, reply.floor); /* P36.11 */
    state->campaigns++;
    voter->campaign = (struct campaign){.role = CANDIDATE, .term = (uint8_t)(voter->record.floor + 1)}; /* P36.13 */
    start_round(scenario, state, name);
}

/* Frees a vote, after the end of each lease and round that counts it (P36.19, P36.22). */
static void expire_vote(const struct scenario *scenario, struct state *state, unsigned name) {
    end_campaign(state, name);
    for (unsigned other = 0; other < scenario->voters; other++) {
        const struct campaign *campaign = &state->voters[other].campaign;
        if (has_name(campaign->lease, name)) {
            end_campaign(state, other);
        } else if (has_name(names_of(campaign->grants), name)) {
            start_round(scenario, state, other);
        }
    }
    struct vote *vote = &state->voters[name].vote;
    const bool can_repeat_vote = /* P36.6 */
        vote->candidate != NOBODY && !vote->is_forgotten && state->voters[vote->candidate].campaign.role == CANDIDATE;
    *vote = (struct vote){.candidate = can_repeat_vote ? vote->candidate : NOBODY};
}

/* ---- Leading ---- */

/* Checks the two safety properties for a candidate that is about to lead. */
static enum outcome check_new_leader(const struct state *state, uint8_t term) {
    for (unsigned name = 0; name < MAX_VOTERS; name++) {
        if (state->voters[name].campaign.role == LEADER) {
            return TWO_LEADERS;
        }
    }
    if (term <= state->last_term) {
        return TERM_DOES_NOT_RISE;
    }
    return state->last_term == FIRST_TERM ? UNEVENTFUL : SUCCESSOR_ELECTED;
}

static enum outcome become_leader(const struct scenario *scenario, struct state *state, unsigned name) {
    struct voter *voter = &state->voters[name];
    const enum outcome outcome = check_new_leader(state, voter->campaign.term);
    voter->campaign.role = LEADER;
    state->last_term = voter->campaign.term;
    if (scenario->mutant != NO_NEW_TERM && scenario->mutant != NEW_TERM_ONLY_AT_FIRST_STEP) {
        /* P36.54: once this version is committed, it supersedes each next list that an earlier leader has left. */
        voter->record.set.term = voter->campaign.term;
        voter->record.set.number = 0;
    }
    return outcome;
}

/* P36.54 */
static enum outcome try_to_commit(const struct scenario *scenario, struct state *state, unsigned name) {
    struct voter *voter = &state->voters[name];
    if (voter->campaign.is_committed || !satisfies_set(scenario, state, name, voter->campaign.stored_grants)) {
        return UNEVENTFUL;
    }
    voter->campaign.is_committed = true;
    const bool has_switched_lists = voter->record.set.number > 0 && !has_next_list(&voter->record.set);
    return has_switched_lists ? CHANGE_COMPLETED : UNEVENTFUL;
}

static enum outcome finish_round(const struct scenario *scenario, struct state *state, unsigned name) {
    struct campaign *campaign = &state->voters[name].campaign;
    const enum outcome outcome =
        campaign->role == CANDIDATE ? become_leader(scenario, state, name) : try_to_commit(scenario, state, name);
    campaign->lease = names_of(campaign->grants);
    start_round(scenario, state, name);
    return outcome;
}

/* P36.54 */
static bool may_take_step(const struct scenario *scenario, const struct campaign *campaign) {
    return campaign->role == LEADER && (campaign->is_committed || scenario->mutant == STEP_WITHOUT_COMMIT);
}

/* P36.54: gives the leader's set these lists, as a new version. */
static void take_step(const struct scenario *scenario, struct state *state, unsigned name, struct list current,
                      struct list next) {
    struct voter *voter = &state->voters[name];
    struct voter_set *set = &voter->record.set;
    set->current = current;
    set->next = next;
    mark_stopped(set, voter->record.stopped_id);
    if (scenario->mutant == NEW_TERM_ONLY_AT_FIRST_STEP) {
        set->term = voter->campaign.term;
    }
    set->number++;
    voter->campaign.is_committed = false;
    start_round(scenario, state, name);
}

static void add_next_list(const struct scenario *scenario, struct state *state, unsigned name, struct list list) {
    state->changes++;
    if (scenario->mutant == NO_JOINT_LIST) {
        take_step(scenario, state, name, list, (struct list){});
    } else {
        take_step(scenario, state, name, state->voters[name].record.set.current, list);
    }
}

/* ---- Stops and crashes ---- */

/* P36.4: after a restart, a voter grants nothing until the vote that it has forgotten is free. */
static void restart_voter(struct state *state, unsigned name) {
    end_campaign(state, name);
    struct vote *vote = &state->voters[name].vote;
    if (vote->bound_id == 0) {
        vote->candidate = NOBODY;
    }
    vote->is_forgotten = vote->candidate != NOBODY;
}

static bool has_unused_id(const struct voter *voter) {
    return voter->id < 1U << ((IDS_PER_VOTER - 1) * MAX_VOTERS);
}

/* P36.48 */
static void stop_voter(const struct scenario *scenario, struct state *state, unsigned name) {
    struct voter *voter = &state->voters[name];
    state->stops++;
    mark_stopped(&voter->record.set, voter->id);
    voter->record.stopped_id = voter->id;
    voter->id = (id_set)(voter->id << MAX_VOTERS);
    store_record(scenario, voter);
    restart_voter(state, name);
}

static void crash_voter(struct state *state, unsigned name) {
    state->crashes++;
    state->voters[name].record = state->voters[name].snapshot;
    restart_voter(state, name);
}

/* ---- The interface ---- */

struct state model_start(const struct scenario *scenario) {
    const name_set seated = (name_set)((1U << scenario->seats) - 1);
    const struct voter_set set = {.current = {.ids = seated, .names = seated, .first = A}, .term = FIRST_TERM};
    struct state state = {.last_term = FIRST_TERM};
    for (unsigned name = 0; name < MAX_VOTERS; name++) {
        struct voter *voter = &state.voters[name];
        voter->id = (id_set)(1U << name);
        voter->record = (struct record){.set = set, .floor = FIRST_TERM};
        voter->vote.candidate = NOBODY;
        store_record(scenario, voter);
    }
    return state;
}

size_t model_state_size(const struct scenario *scenario) {
    return offsetof(struct state, voters) + scenario->voters * sizeof(struct voter);
}

bool model_has_peer(enum action_kind kind) {
    return kind == STAND || kind == GET_GRANT || kind == GET_RECORD || kind == GET_OLD_RECORD;
}

bool model_is_enabled(const struct scenario *scenario, const struct state *state, struct action action) {
    const struct voter *voter = &state->voters[action.voter];
    const struct campaign *campaign = &voter->campaign;
    switch (action.kind) {
    case STAND:
        return voter->vote.bound_id == 0 && state->campaigns < scenario->max_campaigns; /* P36.16 */
    case GET_GRANT:
        return campaign->role != FOLLOWER && !has_name(names_of(campaign->grants), action.peer) &&
               may_grant(scenario, state, action.peer, action.voter);
    case FINISH_ROUND:
        return campaign->role != FOLLOWER && has_quorum(scenario, state, action.voter);
    case ADD_NEXT_LIST:
        return may_take_step(scenario, campaign) && !has_next_list(&voter->record.set) &&
               state->changes < scenario->max_changes;
    case SWITCH_LISTS:
        return may_take_step(scenario, campaign) && has_next_list(&voter->record.set);
    case EXPIRE_VOTE:
        return voter->vote.bound_id != 0;
    case GET_RECORD:
        return action.peer != action.voter;
    case DELAY_RECORD:
        return state->delays < scenario->max_delays;
    case GET_OLD_RECORD:
        return action.peer != action.voter && state->voters[action.peer].delayed.set.term != 0;
    case STOP:
        return state->stops < scenario->max_stops && has_unused_id(voter);
    case STORE:
        return has_unstored_changes(scenario, voter);
    case CRASH:
        return state->crashes < scenario->max_crashes;
    }
    unreachable();
}

enum outcome model_apply(const struct scenario *scenario, struct state *state, struct action action) {
    struct voter *voter = &state->voters[action.voter];
    switch (action.kind) {
    case STAND:
        stand(scenario, state, action.voter, action.peer);
        break;
    case GET_GRANT:
        get_grant(scenario, state, action.voter, action.peer);
        break;
    case FINISH_ROUND:
        return finish_round(scenario, state, action.voter);
    case ADD_NEXT_LIST:
        add_next_list(scenario, state, action.voter, action.list);
        break;
    case SWITCH_LISTS:
        take_step(scenario, state, action.voter, voter->record.set.next, (struct list){});
        break;
    case EXPIRE_VOTE:
        expire_vote(scenario, state, action.voter);
        break;
    case GET_RECORD:
        merge_record(scenario, state, action.voter, &state->voters[action.peer].record);
        break;
    case DELAY_RECORD:
        state->delays++;
        voter->delayed = voter->record;
        break;
    case GET_OLD_RECORD:
        merge_record(scenario, state, action.voter, &state->voters[action.peer].delayed);
        break;
    case STOP:
        stop_voter(scenario, state, action.voter);
        break;
    case STORE:
        store_record(scenario, voter);
        break;
    case CRASH:
        crash_voter(state, action.voter);
        break;
    }
    return UNEVENTFUL;
}
