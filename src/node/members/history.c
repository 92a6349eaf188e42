#include "node/members/history.h"

#include "base/fnv.h"
#include "node/core/state.h"

/* ---- Data ---- */

void history_drop_data(selkie_node *node, struct member_row *row) {
    node_release(node, row->data, row->data_size);
    row->data = NULL;
    row->data_size = 0;
}

/* Records the certified name of the peer whose packet brought the member's current status (P41.11), and frees the
 * previous name. The status has no reporter if `peer` is NULL, or if there is no memory. */
static void set_reporter(selkie_node *node, struct member_row *row, const struct certified_peer *peer) {
    if (row->reported_by != NULL) {
        node_release(node, row->reported_by, strlen(row->reported_by) + 1);
    }
    row->reported_by = NULL;
    if (peer == NULL) {
        return;
    }
    const size_t size = strlen(peer->certificate.name) + 1;
    row->reported_by = node_allocate(node, size);
    if (row->reported_by != NULL) {
        memcpy(row->reported_by, peer->certificate.name, size);
    }
}

static uint32_t hash_name(const void *data, size_t size) {
    const char *name = tags_read(data, size).name;
    return name[0] != '\0' ? fnv_add_string(FNV_INIT, name) | 1 : 0;
}

/* If there is no memory, the member is listed without its name and tags. */
static void retain_data(selkie_node *node, struct member_row *row, const void *data, size_t size) {
    history_drop_data(node, row);
    row->name_hash = hash_name(data, size);
    row->data = size > 0 ? node_allocate(node, size) : NULL;
    if (row->data != NULL) {
        memcpy(row->data, data, size);
        row->data_size = size;
    }
}

static const void *find_data(const selkie_node *node, const void *identity, const struct member_row *row,
                             size_t *size) {
    const void *data = selkie_member_data(node->engine, identity, size);
    if (data != NULL || row == NULL) {
        return data;
    }
    *size = row->data_size;
    return row->data;
}

const void *history_data(const selkie_node *node, const struct selkie_member *member, size_t *size) {
    return find_data(node, member->identity, rows_at(node, member->slot), size);
}

const void *row_data(const selkie_node *node, const struct member_row *row, size_t *size) {
    return find_data(node, &row->identity, row, size);
}

const char *history_name(const selkie_node *node, const struct selkie_member *member) {
    size_t size;
    const void *data = history_data(node, member, &size);
    return tags_read(data, size).name;
}

void history_drop_entry(selkie_node *node, struct member_row *row) {
    if (row->remembered != NULL) {
        node_release(node, row->remembered, sizeof *row->remembered + row->remembered->data_size);
        row->remembered = NULL;
    }
}

void history_free(selkie_node *node, struct member_row *row) {
    history_drop_data(node, row);
    set_reporter(node, row, NULL);
    history_drop_entry(node, row);
}

/* ---- The state ---- */

uint64_t row_status_age(const selkie_node *node, const struct member_row *row) {
    return row != NULL && row->since_us != 0 ? node->now - (uint64_t)row->since_us : 0;
}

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
    set_reporter(node, row, node->peer);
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
    retain_data(node, row, row->remembered->data, row->remembered->data_size);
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

/* Only its new data shows whether a failed member has returned, or another machine has got its address. A member that
 * goes down again before that counts. We compare hashes, because with credentials the retained data is gone by now. */
static void count_flap(selkie_node *node, struct member_row *row, const void *data, size_t size) {
    const bool has_same_name = data == NULL || row->name_hash == 0 || hash_name(data, size) == row->name_hash;
    if (row->may_have_flapped && has_same_name) {
        node->rows.flap_count++;
    }
    row->may_have_flapped = false;
}

uint64_t selkie_node_flap_count(const selkie_node *node) {
    return node->rows.flap_count;
}

/* Keeps a copy of the data of a member that goes down, so that it can still be listed with its name and tags. Drops the
 * copy when new data arrives. */
void history_update_data(selkie_node *node, const struct selkie_notification *notification) {
    struct member_row *row = rows_at(node, notification->member.slot);
    const bool is_down = notification->kind == SELKIE_NOTIFY_MEMBER_DOWN;
    if (row == NULL || (!is_down && notification->kind != SELKIE_NOTIFY_MEMBER_DATA)) {
        return;
    }
    size_t size;
    const void *data = selkie_member_data(node->engine, &row->identity, &size);
    count_flap(node, row, data, size);
    if (!is_down) {
        history_drop_data(node, row);
        row->name_hash = 0;
    } else if (size > 0) {
        retain_data(node, row, data, size);
    }
}
