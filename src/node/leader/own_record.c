#include "node/leader/own_record.h"

#include "base/minmax.h"
#include "node/core/state.h"

#define UNKNOWN_US SELKIE_MS(1500) /* until all voters know of a new one */

/* An agent is never stateless, because it leaves when its platform stops it. */
bool own_record_is_stateless(const selkie_node *node) {
    return node->host.write_snapshot == NULL && !tags_is_agent(node);
}

static void draw_id(selkie_node *node, struct voter_record *record) {
    node_random(node, &record->id, sizeof record->id);
    record->id |= 1; /* 0 stands for none */
}

static void stop_id(selkie_node *node, struct voter_record *record, uint64_t free_at) {
    record->stopped_id = record->id;
    record->stopped_free_at = free_at;
    (void)voter_set_mark_stopped(&record->set, record->id, free_at);
    draw_id(node, record);
}

void own_record_begin(selkie_node *node, struct election *election) {
    election->own.votes_since = node->now;
    election->own.has_outlasted_a_stop = false;
    if (election->own.record.id == 0) {
        draw_id(node, &election->own.record);
    }
}

struct voter_record own_record_get(const selkie_node *node, const struct election *election) {
    struct voter_record record = election->own.record;
    record.is_present = true;
    record.is_stored = own_record_is_stored(node, election);
    record.floor = election->terms.floor;
    return record;
}

struct supporter own_record_supporter(const selkie_node *node, const struct election *election) {
    const bool is_stateless = own_record_is_stateless(node);
    return (struct supporter){.name = seat_name_of(node->tags.data, node->tags.size, node_self(node), is_stateless),
                              .id = election->own.record.id,
                              .stopped_id = election->own.record.stopped_id};
}

bool own_record_is_stored(const selkie_node *node, const struct election *election) {
    return node->host.write_snapshot == NULL || election->own.stored == election->own.revision;
}

/* P36.58: the held seats are the peak for a rollback. We stop before that, and return afterwards, so our own
 * stopped seat counts too. */
static void update_peak(struct election *election) {
    const struct voter_record *own = &election->own.record;
    const struct seat_list *current = &own->set.current;
    if (current->count == 0) {
        return;
    }
    election->peak.voters = seat_list_count_held(current);
    if (seat_list_find(current, own->id) == NULL && seat_list_find(current, own->stopped_id) != NULL) {
        election->peak.voters++;
    }
}

void own_record_store(selkie_node *node, struct election *election) {
    update_peak(election);
    election->own.revision++;
    snapshot_change(node, true);
}

/* Those that have replied may lack what our record has now. */
static void repeat_announcement(const selkie_node *node, struct announcement *announcement) {
    announcement->reply_count = 0;
    announcement->send_at = node->now;
}

static void follow_change(selkie_node *node, struct election *election) {
    struct voter_record *record = &election->own.record;
    (void)voter_set_mark_stopped(&record->set, record->stopped_id, record->stopped_free_at);
    const struct seat *seat = voter_set_find(&record->set, record->id);
    if (seat != NULL && !seat_is_held(seat)) { /* an operator has dropped us */
        stop_id(node, record, seat->free_at);
    }
    repeat_announcement(node, &election->own.announcement);
    own_record_store(node, election);
}

bool own_record_merge(selkie_node *node, struct election *election, const struct voter_record *other) {
    struct voter_set *set = &election->own.record.set;
    const bool takes_part = election->is_voter || election->own.announcement.state != ANNOUNCEMENT_NONE;
    if (!other->is_present || !takes_part) {
        return false;
    }
    if (set->term == 0 && node->now - election->own.votes_since < UNKNOWN_US) {
        return false; /* a holder that stops now may not know us yet, and we would wait for it for ever */
    }
    const bool has_changed = voter_set_merge(set, &other->set);
    const bool has_sender_stopped = voter_set_mark_stopped(set, other->stopped_id, other->stopped_free_at);
    if (!has_changed && !has_sender_stopped) {
        return false;
    }
    terms_note_leader(node, election, set->term);
    follow_change(node, election);
    return true;
}

void own_record_dissolve(selkie_node *node, struct election *election, uint64_t term) {
    struct voter_set *set = &election->own.record.set;
    if (set->term != 0 && set->term < term) {
        *set = (struct voter_set){.term = term};
        own_record_store(node, election);
    }
}

/* ---- Stops (P36.48) ---- */

void own_record_announce(selkie_node *node, struct election *election) {
    election->own.announcement.state = ANNOUNCEMENT_STORING;
    follow_change(node, election);
}

void own_record_stop(selkie_node *node, struct election *election, uint64_t free_at) {
    if (election->own.record.set.term != 0) {
        stop_id(node, &election->own.record, free_at);
        own_record_announce(node, election);
    }
}

bool own_record_has_unstored_stop(const struct election *election) {
    return election->own.announcement.state == ANNOUNCEMENT_STORING;
}

void own_record_shorten_wait(const selkie_node *node, struct election *election) {
    struct voter_record *record = &election->own.record;
    const uint64_t free_at = vote_free_at(election);
    const bool knows_its_vote = election->vote.quarantine_until != 0; /* it has been a voter in this run */
    if (knows_its_vote && max_u64(node->now, free_at) < record->stopped_free_at) {
        record->stopped_free_at = free_at;
        (void)voter_set_mark_stopped(&record->set, record->stopped_id, free_at);
        repeat_announcement(node, &election->own.announcement);
    }
}
