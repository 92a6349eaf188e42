#include "node/leader/own_record.h"

#include "base/minmax.h"
#include "node/core/state.h"

#define UNKNOWN_US SELKIE_MS(1500) /* until all voters know of a new one */
#define REPEAT_US SELKIE_MS(100)
#define ANNOUNCE_FOR_US SELKIE_S(1)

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

void own_record_store(selkie_node *node, struct election *election) {
    peak_follow_set(election);
    election->own.revision++;
    snapshot_change(node, true);
}

/* Those that have replied may lack what our record has now. */
static void repeat_announcement(const selkie_node *node, struct announcement *announcement) {
    announcement->reply_count = 0;
    announcement->send_at = node->now;
}

/* P36.50: a campaign that has not won yet ends, because its term may be too low for the voters that remain. */
static void follow_change(selkie_node *node, struct election *election) {
    struct voter_record *record = &election->own.record;
    (void)voter_set_mark_stopped(&record->set, record->stopped_id, record->stopped_free_at);
    const struct seat *seat = voter_set_find(&record->set, record->id);
    if (seat != NULL && !seat_is_held(seat)) { /* an operator has dropped us */
        stop_id(node, record, seat->free_at);
    }
    if (election->campaign.role == ROLE_CANDIDATE) {
        election_step_down(node, election);
    }
    repeat_announcement(node, &election->own.announcement);
    own_record_store(node, election);
}

uint64_t own_record_merge(selkie_node *node, struct election *election, const struct voter_record *other) {
    struct voter_set *set = &election->own.record.set;
    const bool takes_part = election->is_voter || election->own.announcement.state != ANNOUNCEMENT_NONE;
    if (!other->is_present || !takes_part) {
        return 0;
    }
    if (set->term == 0 && node->now - election->own.votes_since < UNKNOWN_US) {
        return 0; /* a holder that stops now may not know us yet, and we would wait for it for ever */
    }
    const bool has_changed = voter_set_merge(set, &other->set);
    const bool has_sender_stopped = voter_set_mark_stopped(set, other->stopped_id, other->stopped_free_at);
    grants_note_stop(node, election, other->stopped_id);
    if (!has_changed && !has_sender_stopped) {
        return 0;
    }
    terms_note_leader(node, election, set->term);
    follow_change(node, election);
    return other->floor;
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

void own_record_stop(selkie_node *node, struct election *election) {
    if (election->own.record.set.term != 0) {
        stop_id(node, &election->own.record, vote_free_at(election));
        own_record_announce(node, election);
    }
}

bool own_record_has_unstored_stop(const struct election *election) {
    return election->own.announcement.state == ANNOUNCEMENT_STORING;
}

static bool has_replied(const struct announcement *announcement, uint32_t slot) {
    for (uint32_t i = 0; i < announcement->reply_count; i++) {
        if (announcement->replies[i] == slot) {
            return true;
        }
    }
    return announcement->reply_count == SUPPORTERS_MAX; /* so many will tell the rest */
}

bool own_record_is_announcing(const selkie_node *node, const struct election *election) {
    const struct announcement *announcement = &election->own.announcement;
    if (announcement->state == ANNOUNCEMENT_NONE) {
        return false;
    }
    if (announcement->state == ANNOUNCEMENT_SENDING && node->now >= announcement->ends_at) {
        return false;
    }
    struct selkie_cursor cursor = {};
    for (struct voter voter; voters_next(node, election, &cursor, &voter);) {
        if (voter.entry.keeps_voter_set && !has_replied(announcement, voter.member.slot)) {
            return true;
        }
    }
    return false;
}

void own_record_count_reply(const selkie_node *node, struct election *election, const struct leader_reply *reply) {
    struct announcement *announcement = &election->own.announcement;
    struct selkie_member member;
    const bool is_awaited = announcement->state == ANNOUNCEMENT_SENDING && reply->token == election->own.record.id;
    if (is_awaited && selkie_find(node->engine, &reply->voter, &member) && !has_replied(announcement, member.slot)) {
        announcement->replies[announcement->reply_count++] = member.slot;
    }
}

/* A Release may have freed our vote since the stop. The others then need not wait for it to expire. */
static void shorten_wait(const selkie_node *node, struct election *election) {
    struct voter_record *record = &election->own.record;
    const uint64_t free_at = vote_free_at(election);
    if (max_u64(node->now, free_at) < record->stopped_free_at) {
        record->stopped_free_at = free_at;
        (void)voter_set_mark_stopped(&record->set, record->stopped_id, free_at);
        repeat_announcement(node, &election->own.announcement);
    }
}

void own_record_deliver(selkie_node *node, struct election *election) {
    struct announcement *announcement = &election->own.announcement;
    if (announcement->state == ANNOUNCEMENT_STORING && own_record_is_stored(node, election)) {
        announcement->state = ANNOUNCEMENT_SENDING;
        announcement->ends_at = node->now + ANNOUNCE_FOR_US;
    }
    if (announcement->state != ANNOUNCEMENT_SENDING) {
        return;
    }
    if (node->now >= announcement->ends_at) {
        announcement->state = ANNOUNCEMENT_NONE;
        return;
    }
    shorten_wait(node, election);
    if (node->now >= announcement->send_at) {
        announcement->send_at = node->now + REPEAT_US;
        if (own_record_is_announcing(node, election)) {
            const struct leader_request release = {
                .type = REQUEST_RELEASE, .term = election->terms.highest, .record = own_record_get(node, election)};
            round_release_all(node, election, &release);
        }
    }
    node_lower_deadline(node, DEADLINE_LEADER, min_u64(announcement->send_at, announcement->ends_at));
}
