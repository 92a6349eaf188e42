/* The data that a row retains: see history.h. */
#include "node/members/history.h"

#include "base/fnv.h"
#include "node/core/state.h"

void history_drop_data(selkie_node *node, struct member_row *row) {
    node_release(node, row->data, row->data_size);
    row->data = NULL;
    row->data_size = 0;
}

/* Records the certified name of the peer whose packet brought the member's current status (P41.11), and frees the
 * previous name. The status has no reporter if `peer` is NULL, or if there is no memory. */
void history_set_reporter(selkie_node *node, struct member_row *row, const struct certified_peer *peer) {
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

void history_retain_data(selkie_node *node, struct member_row *row, const void *data, size_t size) {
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
    history_set_reporter(node, row, NULL);
    history_drop_entry(node, row);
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
        history_retain_data(node, row, data, size);
    }
}
