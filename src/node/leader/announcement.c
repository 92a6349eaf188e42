#include "node/leader/announcement.h"

#include "base/minmax.h"
#include "node/core/state.h"

#define REPEAT_US SELKIE_MS(100)
#define ANNOUNCE_FOR_US SELKIE_S(1)

static bool has_replied(const struct announcement *announcement, uint32_t slot) {
    for (uint32_t i = 0; i < announcement->reply_count; i++) {
        if (announcement->replies[i] == slot) {
            return true;
        }
    }
    return announcement->reply_count == SUPPORTERS_MAX; /* so many will tell the rest */
}

bool announcement_is_pending(const selkie_node *node, const struct election *election) {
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

void announcement_count_reply(const selkie_node *node, struct election *election, const struct leader_reply *reply) {
    struct announcement *announcement = &election->own.announcement;
    struct selkie_member member;
    const bool is_awaited = announcement->state == ANNOUNCEMENT_SENDING && reply->token == election->own.record.id;
    if (is_awaited && selkie_find(node->engine, &reply->voter, &member) && !has_replied(announcement, member.slot)) {
        announcement->replies[announcement->reply_count++] = member.slot;
    }
}

void announcement_deliver(selkie_node *node, struct election *election) {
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
    own_record_shorten_wait(node, election);
    if (node->now >= announcement->send_at) {
        announcement->send_at = node->now + REPEAT_US;
        if (announcement_is_pending(node, election)) {
            const struct leader_request release = {
                .type = REQUEST_RELEASE, .term = election->terms.highest, .record = own_record_get(node, election)};
            round_release_all(node, election, &release);
        }
    }
    node_lower_deadline(node, DEADLINE_LEADER, min_u64(announcement->send_at, announcement->ends_at));
}
