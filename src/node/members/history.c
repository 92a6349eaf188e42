#include "node/members/history.h"

#include "node/core/state.h"

static enum selkie_standing standing_of_record(const selkie_node *node, const struct selkie_member *member) {
    if (member->state != SELKIE_DOWN) {
        return member->state == SELKIE_ALIVE ? SELKIE_STANDING_ALIVE : SELKIE_STANDING_SUSPECT;
    }
    if ((member->flags & SELKIE_LEFT) != 0) {
        return SELKIE_STANDING_LEFT;
    }
    return signed_data_is_revoked(node, member->slot) ? SELKIE_STANDING_REVOKED : SELKIE_STANDING_FAILED;
}

static bool has_only_failed(const struct member_row *row) {
    return row->standing == SELKIE_STANDING_FAILED || row->standing == SELKIE_STANDING_REVOKED;
}

static enum selkie_source find_next_source(const struct member_row *row, const struct selkie_member *member) {
    if (row->source == SELKIE_SOURCE_AWAITED) {
        const struct remembered *entry = row->remembered;
        const bool is_later = selkie_inet_generation(member->identity) > selkie_inet_generation(&entry->identity);
        const bool has_returned = member->state != SELKIE_DOWN && (is_later || entry->data_size == 0);
        const bool is_seen_leaving = selkie_standing_is_live(row->standing) && (member->flags & SELKIE_LEFT) != 0;
        return has_returned || is_seen_leaving ? SELKIE_SOURCE_THIS_RUN : SELKIE_SOURCE_AWAITED;
    }
    const bool is_unseen = row->source == SELKIE_SOURCE_GOSSIP && member->state == SELKIE_DOWN;
    return is_unseen ? SELKIE_SOURCE_GOSSIP : SELKIE_SOURCE_THIS_RUN;
}

/* Records when the status changed and who reported it, and since when the member has not been alive. */
static void note_times(selkie_node *node, struct member_row *row, const struct selkie_member *member) {
    row->since_us = (int64_t)node->now;
    history_set_reporter(node, row, node->peer);
    if (member->state == SELKIE_ALIVE) {
        row->silent_since = 0;
    } else if (row->silent_since == 0) {
        row->silent_since = node->now;
    }
}

/* Applies a new record of the engine: a change of the status or of the identity. */
static void follow_record(selkie_node *node, struct member_row *row, const struct selkie_member *member) {
    const bool is_live = member->state != SELKIE_DOWN, was_live = selkie_standing_is_live(row->standing);
    const bool was_seen = row->source == SELKIE_SOURCE_THIS_RUN || was_live;
    if (!was_seen || !node_same_identity(&row->identity, member->identity)) {
        row->known_since = node->now;
        row->kv_horizon = 0;
    }
    /* Gossip about a member that we have never seen does not say when it went down. */
    const enum selkie_source source = find_next_source(row, member);
    if (is_live || was_live || source == SELKIE_SOURCE_THIS_RUN) {
        note_times(node, row, member);
    }
    if (is_live && !was_live && row->has_failed) {
        row->may_have_flapped = true;
    }
    row->has_failed = !is_live && row->since_us != 0 && (member->flags & SELKIE_LEFT) == 0;
    row->identity = node_identity_of(member);
    const bool stays_replaced = row->standing == SELKIE_STANDING_REPLACED && !is_live;
    row_set(node, row, stays_replaced ? row->standing : standing_of_record(node, member), source);
    if (!is_live) {
        forgetting_begin(node, row);
    }
}

struct member_row *history_reserve(selkie_node *node, const struct selkie_member *member) {
    struct member_row *row = rows_at(node, member->slot);
    if (row != NULL) {
        return row;
    }
    row = rows_add(node, member->identity, member->slot);
    if (row == NULL) {
        change_queue_note_gap(node);
        return NULL;
    }
    if (row->source != SELKIE_SOURCE_AWAITED) { /* it may have left before our restart, but this is a later record */
        row_set(node, row, SELKIE_STANDING_LEFT, SELKIE_SOURCE_GOSSIP);
    }
    follow_record(node, row, member);
    return row;
}

void history_restore(selkie_node *node, struct member_row *row, uint64_t age_us) {
    row->known_since = row->silent_since = node->created_at;
    row->since_us = node->now != age_us ? (int64_t)(node->now - age_us) : -1;
    row->has_failed = has_only_failed(row);
    history_retain_data(node, row, row->remembered->data, row->remembered->data_size);
    const bool is_forgotten = row->standing == SELKIE_STANDING_FORGOTTEN; /* its time begins anew, with its own data */
    row_set(node, row, is_forgotten ? SELKIE_STANDING_FAILED : row->standing, SELKIE_SOURCE_SNAPSHOT);
    forgetting_begin(node, row);
}

void history_follow_revocation(selkie_node *node, const struct selkie_member *member) {
    struct member_row *row = rows_at(node, member->slot);
    const bool may_change = member->state == SELKIE_DOWN && has_only_failed(row);
    row_set(node, row, may_change ? standing_of_record(node, member) : row->standing, row->source);
}

static void follow_leave_after_failure(selkie_node *node, struct member_row *row) {
    if (has_only_failed(row)) { /* a member that is forgotten or replaced stays so */
        const bool is_unseen = row->source == SELKIE_SOURCE_GOSSIP;
        row_set(node, row, is_unseen ? SELKIE_STANDING_LEFT : SELKIE_STANDING_FORCED_OUT, row->source);
    }
    row->has_failed = false;
}

void history_update_status(selkie_node *node, const struct selkie_notification *notification) {
    const struct selkie_member *member = &notification->member;
    struct member_row *row = rows_at(node, member->slot);
    switch (notification->kind) {
    case SELKIE_NOTIFY_MEMBER_UP:
    case SELKIE_NOTIFY_MEMBER_ADDED_DOWN:
    case SELKIE_NOTIFY_RENAME:
    case SELKIE_NOTIFY_MEMBER_SUSPECT:
    case SELKIE_NOTIFY_MEMBER_REFUTED:
    case SELKIE_NOTIFY_MEMBER_DOWN:
        if (row != NULL) {
            follow_record(node, row, member);
        } else {
            (void)history_reserve(node, member);
        }
        break;
    case SELKIE_NOTIFY_MEMBER_MARKED_LEFT:
        if (row != NULL) {
            follow_leave_after_failure(node, row);
        }
        break;
    case SELKIE_NOTIFY_MEMBER_DATA:
        row_set(node, row, row->standing, SELKIE_SOURCE_THIS_RUN);
        history_drop_entry(node, row);
        break;
    default:
        break;
    }
}
