#include "node/row_reports.h"

#include "node/core/state.h"
#include "node/members/instance_list.h"

/* ---- Describing a row ---- */

static void describe_data(struct selkie_row *row, const void *data, size_t size) {
    const struct labels labels = tags_read(data, size);
    row->has_name = labels.name[0] != '\0';
    row->record_digest = instance_list_digest(labels.services);
    row->record_state = services_read_record_state(data, size);
    row->forget_after_us = forgetting_read_time(data, size);
}

static struct selkie_row describe_row(const selkie_node *node, const struct member_row *row) {
    struct selkie_row described = {.identity = row->identity,
                                   .standing = row->standing,
                                   .source = row->source,
                                   .slot = row->slot,
                                   .since_us = row->since_us};
    described.was_alive = row->remembered != nullptr && row->remembered->status == SELKIE_MEMBER_ALIVE;
    struct selkie_member member;
    /* At our own address, the engine would give our data. */
    if (selkie_inet_same_address(&row->identity, node_self(node)) || row->standing == SELKIE_STANDING_NONE) {
        return described;
    }
    if (!row_find_record(node, row, &member)) {
        described.kind = machines_read_kind(row->remembered->data, row->remembered->data_size);
        return described;
    }
    size_t size = 0;
    described.has_data = selkie_member_data(node->engine, &row->identity, &size) != nullptr;
    described.data_size = (uint16_t)size;
    described.kind = machines_kind_of(node, &member);
    described.is_listed = !member_is_hidden(node, &member);
    described.lacks_store = described.has_data && selkie_node_kv_is_off_at(node, &row->identity);
    const void *data = row_data(node, row, &size);
    describe_data(&described, data, size);
    return described;
}

static struct selkie_row describe_self(const selkie_node *node) {
    struct selkie_row self = {.identity = *node_self(node),
                              .standing = node_is_leaving(node) ? SELKIE_STANDING_LEFT : SELKIE_STANDING_ALIVE,
                              .source = SELKIE_SOURCE_THIS_RUN,
                              .kind = selkie_node_kind_of(node, node_self(node)),
                              .is_listed = true,
                              .has_data = true,
                              .data_size = (uint16_t)node->tags.size,
                              .lacks_store = node->kv == nullptr,
                              .slot = SELKIE_NO_SLOT};
    describe_data(&self, node->tags.data, node->tags.size);
    return self;
}

struct selkie_row selkie_node_row(const selkie_node *node, const struct selkie_inet *address) {
    if (selkie_inet_same_address(address, node_self(node))) {
        return describe_self(node);
    }
    const struct member_row *row = rows_find(node, address);
    return row != nullptr ? describe_row(node, row) : (struct selkie_row){.identity = *address, .slot = SELKIE_NO_SLOT};
}

/* ---- The list with absent members ---- */

bool selkie_node_find_known(const selkie_node *node, const struct selkie_inet *address,
                            struct selkie_node_member *member) {
    const struct member_row *row = rows_find(node, address);
    const bool is_other = row != nullptr && !selkie_inet_same_address(address, node_self(node));
    if (is_other && row->source == SELKIE_SOURCE_AWAITED && remembered_has_unused_name(node, row)) {
        *member = member_describe_awaited(node, row);
        return true;
    }
    return selkie_node_find(node, address, member);
}

/* The cursor is 0 before this node. After that, it holds the index of the next row plus 1. */
bool selkie_node_next_known(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_node_member *member) {
    if (cursor->next_slot == 0) {
        return selkie_node_next(node, cursor, member);
    }
    uint32_t index = cursor->next_slot - 1;
    const struct member_row *row;
    while ((row = rows_next(node, &index)) != nullptr && !selkie_node_find_known(node, &row->identity, member)) {
    }
    cursor->next_slot = index + 1;
    return row != nullptr;
}

/* ---- Reports ---- */

void selkie_node_follow_rows(selkie_node *node, selkie_row_cb *row_changed, void *ctx) {
    node->rows.follower = row_changed;
    node->rows.follower_ctx = ctx;
    for (uint32_t i = 0; i < node->rows.capacity; i++) {
        struct member_row *row = node->rows.items[i];
        if (row != nullptr) {
            row->reported_standing = SELKIE_STANDING_NONE;
            row_mark_changed(node, row);
        }
    }
    while (row_reports_deliver(node)) {
    }
}

/* `row` is NULL if the address in change.row has none. */
static void report_row(selkie_node *node, struct member_row *row, struct selkie_row_change change) {
    struct selkie_node_member member;
    struct selkie_credential_info credential;
    if (row != nullptr) {
        change.former_standing = row->reported_standing;
        change.former_source = row->reported_source;
        change.row = describe_row(node, row);
        row_mark_reported(node, row);
    }
    const struct selkie_inet *address = &change.row.identity;
    if (change.row.is_listed && selkie_node_find(node, address, &member)) {
        change.member = &member;
    }
    if (!selkie_inet_same_address(address, node_self(node)) &&
        selkie_node_find_credential(node, address, &credential)) {
        change.credential = &credential;
    }
    node->rows.follower(node->rows.follower_ctx, &change);
}

/* A change that programs get goes first, together with its row. Otherwise the follower would see the row of a member
 * whose earlier changes it has yet to hear of, and take the difference for a silent change. */
bool row_reports_deliver(selkie_node *node) {
    struct change *next = change_queue_peek(node);
    if (next != nullptr) {
        if (next->has_row_report || node->rows.follower == nullptr) {
            return false;
        }
        next->has_row_report = true;
        const struct change item = *next; /* a copy: the callback may add more */
        const struct selkie_inet *address =
            item.change == SELKIE_NODE_MOVED ? &item.member.former : &item.member.address;
        const struct selkie_row none = {.identity = *address, .slot = SELKIE_NO_SLOT};
        report_row(node, rows_find_reported(node, address),
                   (struct selkie_row_change){.row = none, .reported = &item.member, .kind = item.change});
        return true;
    }
    struct member_row *row = LIST_FRONT(&node->rows.changed, struct member_row, changed_link);
    if (row != nullptr && node->rows.follower != nullptr) {
        report_row(node, row, (struct selkie_row_change){});
    } else if (row != nullptr) {
        row_mark_reported(node, row);
    }
    return row != nullptr;
}
