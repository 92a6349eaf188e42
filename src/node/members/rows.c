#include "node/members/rows.h"

#include "base/fnv.h"
#include "base/panic.h"
#include "node/core/state.h"

enum { INITIAL_CAPACITY = 64 };

/* ---- Finding rows ---- */

static uint64_t hash_address(const struct selkie_inet *address) {
    const uint64_t hash = fnv64_add(FNV64_INIT, address, SELKIE_INET_ADDR_SIZE);
    return hash ^ hash >> 32; /* the low bits of FNV depend only on the low bits of each byte */
}

struct member_row *rows_find_reported(const selkie_node *node, const struct selkie_inet *address) {
    HASH_TABLE_EACH_MATCH (row, &node->rows.by_address, hash_address(address), struct member_row, address_link) {
        if (selkie_inet_same_address(&row->identity, address)) {
            return row;
        }
    }
    return nullptr;
}

struct member_row *rows_find(const selkie_node *node, const struct selkie_inet *address) {
    struct member_row *row = rows_find_reported(node, address);
    return row != nullptr && row->standing != SELKIE_STANDING_NONE ? row : nullptr;
}

struct member_row *rows_next(const selkie_node *node, uint32_t *index) {
    while (*index < node->rows.capacity) {
        struct member_row *row = node->rows.items[(*index)++];
        if (row != nullptr && !selkie_inet_same_address(&row->identity, node_self(node))) {
            return row;
        }
    }
    return nullptr;
}

bool row_find_record(const selkie_node *node, const struct member_row *row, struct selkie_member *member) {
    return row->slot != SELKIE_NO_SLOT && selkie_next(node->engine, &(struct selkie_cursor){row->slot}, member) &&
           member->slot == row->slot;
}

enum selkie_standing member_standing(const selkie_node *node, uint32_t slot) {
    const struct member_row *row = rows_at(node, slot);
    return row != nullptr ? row->standing : SELKIE_STANDING_NONE;
}

uint64_t row_status_age(const selkie_node *node, const struct member_row *row) {
    return row != NULL && row->since_us != 0 ? node->now - (uint64_t)row->since_us : 0;
}

const struct peer_record *peer_record_of(const selkie_node *node, uint32_t slot) {
    static const struct peer_record none = {.state = PEER_NONE};
    const struct member_row *row = rows_at(node, slot);
    return row != nullptr ? &row->peer : &none;
}

/* ---- Changing rows ---- */

struct member_row *rows_add(selkie_node *node, const struct selkie_inet *identity, uint32_t slot) {
    struct rows *rows = &node->rows;
    const uint32_t index = rows->remembered_count + (slot != SELKIE_NO_SLOT ? slot : 0);
    struct member_row **items =
        node_grow_array(node, rows->items, &rows->capacity, sizeof(struct member_row *), index, INITIAL_CAPACITY);
    if (items == nullptr) {
        return nullptr;
    }
    rows->items = items;
    struct member_row *row = rows_find_reported(node, identity);
    if (row == nullptr) {
        row = node_allocate(node, sizeof *row);
        if (row == nullptr) {
            return nullptr;
        }
        *row = (struct member_row){};
        hash_table_add(&rows->by_address, &row->address_link, hash_address(identity), &node->allocator);
    } else if (row->standing != SELKIE_STANDING_NONE) {
        SELKIE_ASSERT(row->slot == SELKIE_NO_SLOT);
        rows->items[row->index] = nullptr;
    }
    row->identity = *identity;
    row->slot = slot;
    row->index = index;
    if (slot == SELKIE_NO_SLOT) {
        rows->remembered_count++;
    }
    SELKIE_ASSERT(rows->items[row->index] == nullptr);
    rows->items[row->index] = row;
    return row;
}

void row_mark_changed(selkie_node *node, struct member_row *row) {
    if (!list_contains(&node->rows.changed, &row->changed_link)) {
        list_append(&node->rows.changed, &row->changed_link);
    }
}

void row_set(selkie_node *node, struct member_row *row, enum selkie_standing standing, enum selkie_source source) {
    const bool needs_entry = source == SELKIE_SOURCE_AWAITED || selkie_source_is_snapshot(source);
    SELKIE_ASSERT(!needs_entry || row->remembered != nullptr);
    SELKIE_ASSERT(!selkie_standing_is_live(standing) || source == SELKIE_SOURCE_THIS_RUN ||
                  source == SELKIE_SOURCE_AWAITED);
    row->standing = standing;
    row->source = source;
    row_mark_changed(node, row);
}

void name_index_remove(selkie_node *node, struct member_row *row) {
    if (row->name_link.hash != 0) {
        hash_table_remove(&node->rows.by_name, &row->name_link, &node->allocator);
        row->name_link.hash = 0;
    }
}

void rows_remove(selkie_node *node, struct member_row *row) {
    name_index_remove(node, row);
    history_free(node, row);
    row_set(node, row, SELKIE_STANDING_NONE, SELKIE_SOURCE_GOSSIP);
    node->rows.items[row->index] = nullptr;
    /* The address may get a new member before the report, which then starts from this row. */
    *row = (struct member_row){.identity = row->identity,
                               .slot = SELKIE_NO_SLOT,
                               .reported_standing = row->reported_standing,
                               .reported_source = row->reported_source,
                               .changed_link = row->changed_link,
                               .address_link = row->address_link};
}

void rows_release_slot(selkie_node *node, struct member_row *row) {
    if (row->source != SELKIE_SOURCE_AWAITED) {
        rows_remove(node, row);
        return;
    }
    struct remembered *entry = row->remembered;
    const uint32_t index = row->remembered_index;
    row->remembered = nullptr;
    rows_remove(node, row);
    row->identity = entry->identity;
    row->remembered = entry;
    row->index = row->remembered_index = index;
    node->rows.items[index] = row;
    row_set(node, row, SELKIE_STANDING_ABSENT, SELKIE_SOURCE_AWAITED);
}

void row_mark_reported(selkie_node *node, struct member_row *row) {
    row->reported_standing = row->standing;
    row->reported_source = row->source;
    if (list_contains(&node->rows.changed, &row->changed_link)) {
        list_remove(&node->rows.changed, &row->changed_link);
    }
    if (row->standing == SELKIE_STANDING_NONE) {
        hash_table_remove(&node->rows.by_address, &row->address_link, &node->allocator);
        node_release(node, row, sizeof *row);
    }
}

void rows_free(selkie_node *node) {
    struct rows *rows = &node->rows;
    for (struct hash_link *link = hash_table_next(&rows->by_address, nullptr); link != nullptr;) {
        struct member_row *row = CONTAINER_OF(link, struct member_row, address_link);
        link = hash_table_next(&rows->by_address, link);
        history_free(node, row);
        node_release(node, row, sizeof *row);
    }
    hash_table_free(&rows->by_address, &node->allocator);
    hash_table_free(&rows->by_name, &node->allocator);
    node_release(node, rows->items, rows->capacity * sizeof(struct member_row *));
}
