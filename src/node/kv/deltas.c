#include "node/kv/deltas.h"

#include "node/kv/ephemeral.h"
#include "node/kv/store.h"

/* ---- Sending ---- */

/* A value that has just expired is sent as a tombstone, because it still replaces older values. */
static struct kv_item item_of_entry(const selkie_node *node, const struct kv_entry *entry) {
    struct kv_item item = {.key = entry->bytes, .key_size = entry->key_size, .time = entry->time};
    item.is_tombstone = entry->kind == KV_TOMBSTONE || entry->expires_at <= node->now;
    if (!item.is_tombstone) {
        item.value = kv_entry_value(entry);
        item.value_size = entry->value_size;
        item.ttl_us = entry->expires_at != NEVER ? entry->expires_at - node->now : 0;
        item.date = entry->kind != KV_VALUE ? entry->date : 0;
    }
    return item;
}

/* Returns the time up to which the delta goes. It never covers an entry that did not fit. */
static uint64_t write_delta(const selkie_node *node, const struct kv_writer *writer, uint64_t from,
                            struct selkie_writer *out) {
    struct kv_record delta = {.type = KV_DELTA, .range = {writer->id, from, from}, .member = writer->member};
    const struct kv_entry *entry = kv_entries_after(writer, from);
    kv_record_write(out, &delta);
    for (bool has_room = true; entry != NULL && has_room; has_room = !kv_is_full(out)) {
        const struct kv_item item = item_of_entry(node, entry);
        kv_delta_add(out, &delta, &item);
        entry = kv_entries_after(writer, item.time);
    }
    delta.range.to = entry == NULL ? writer->time : delta.last;
    kv_record_finish(out, &delta);
    return delta.range.to;
}

bool kv_deltas_write(selkie_node *node, struct kv_backlog *backlog, struct selkie_writer *out) {
    for (const struct kv_writer *writer; (writer = kv_backlog_first_due(node, backlog)) != NULL;) {
        if (kv_is_full(out)) {
            return false;
        }
        struct kv_cell *cell = &backlog->cells[writer->index];
        cell->time = write_delta(node, writer, cell->time, out);
    }
    return true;
}

/* ---- Receiving ---- */

/* An unknown writer gets no place in our vector before its first delta, so a vector costs us no memory. */
void kv_vector_receive(selkie_node *node, struct kv_backlog *backlog, const struct kv_record *record) {
    kv_clock_observe(node, record->range.to);
    kv_own_verify(node, record->range.writer, record->range.to);
    const struct kv_writer *writer = kv_writer_find(node, record->range.writer);
    if (writer != NULL) {
        kv_backlog_set(node, backlog, writer, record->range.to);
    }
}

/* As with the size, twice the local limit is accepted, so that two full halves of a cluster can merge. */
static int add_remote_writer(selkie_node *node, const struct kv_record *delta, struct kv_writer **writer) {
    struct selkie_member member;
    if (node->kv->writers.count >= 2 * kv_writers_limit(node) + KV_IDLE_WRITERS_MAX) {
        return SELKIE_NODE_E_KV_FULL;
    }
    *writer = kv_writer_add(node, delta->range.writer, &delta->member);
    if (*writer == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    if (kv_is_ephemeral(delta->range.writer) && !kv_find_active(node, &delta->member, &member)) {
        kv_ephemeral_show(node, &delta->member, false);
    }
    return 0;
}

static bool is_newer_than(const struct kv_entry *entry, const struct kv_writer *writer, uint64_t time) {
    return entry->time != time ? entry->time > time : entry->writer->id > writer->id;
}

static int apply_item(selkie_node *node, struct kv_writer *writer, struct kv_item *item) {
    const struct kv_name name = kv_item_name(writer, item);
    struct kv_entry *old = kv_entries_find(node, &name);
    if (old != NULL && is_newer_than(old, writer, item->time)) {
        return 0;
    }
    if (!kv_entries_fit(node, old, item, 2 * node->kv->limit)) {
        return SELKIE_NODE_E_KV_FULL;
    }
    item->date = 0;
    if (!kv_entries_put(node, writer, old, item)) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    node->stats.kv_writes_received++;
    return 0;
}

static int apply_delta(selkie_node *node, struct kv_writer *writer, struct kv_record *delta) {
    uint64_t applied = writer->time;
    struct kv_item item;
    int error = 0;
    while (error == 0 && kv_delta_next(delta, &item)) {
        if (item.time > writer->time) { /* otherwise we have it, or it is dead */
            error = apply_item(node, writer, &item);
            applied = error == 0 ? item.time : applied;
        }
    }
    applied = error == 0 ? delta->range.to : applied;
    if (applied > writer->time) {
        kv_writer_set_time(node, writer, applied);
    }
    return error;
}

/* A delta that passes over our time without an entry there may come from a machine that was restored to an earlier
 * state. Applying it would erase the evidence, which is our time. */
static bool passes_over(struct kv_record delta, uint64_t time) {
    struct kv_item item = {0};
    if (time <= delta.range.from || time >= delta.range.to) {
        return false;
    }
    while (item.time < time && kv_delta_next(&delta, &item)) {
    }
    return item.time != time;
}

int kv_delta_receive(selkie_node *node, struct kv_backlog *backlog, struct kv_record *delta) {
    const struct kv_range *range = &delta->range;
    kv_clock_observe(node, range->to);
    kv_own_verify(node, range->writer, range->to);
    if (range->writer == node->kv->own.roles[KV_EPHEMERAL].id) {
        return 0;
    }
    struct kv_writer *writer = kv_writer_find(node, range->writer);
    int error = writer != NULL ? 0 : add_remote_writer(node, delta, &writer);
    if (error != 0) {
        return error;
    }
    struct kv_cell *cell = &backlog->cells[writer->index];
    cell->time = kv_max(cell->time, range->to); /* first, so that the delta is not sent back */
    const bool is_doubtful = passes_over(*delta, writer->time);
    if (range->from > writer->time || is_doubtful) {
        if (!cell->is_corrected || is_doubtful) {
            kv_backlog_enqueue(node, backlog, &backlog->corrections, *range);
        }
        cell->is_corrected = true;
        backlog->ignored = *range;
        return 0;
    }
    error = apply_delta(node, writer, delta);
    cell->is_corrected = error != 0; /* a correction would only bring the refused entry again */
    return error;
}
