#include "node/kv/anti_entropy.h"

#include "node/kv/store.h"

enum {
    KV_ENTRIES_PER_BATCH = 32 * KV_RANGE_ENTRIES, /* bounds the time for one message, on both sides */
    KV_SUM_ENTRIES_MAX = 4 * KV_RANGE_ENTRIES     /* a neighbour's range with more of our entries counts as different */
};

struct range_sum {
    uint64_t sum;
    uint64_t to; /* where it had to stop */
    unsigned count;
};

static struct range_sum sum_range(const struct kv_writer *writer, uint64_t from, uint64_t to, unsigned count_max) {
    struct range_sum result = {.to = from};
    for (const struct kv_entry *entry; (entry = kv_entries_after(writer, result.to)) != NULL && entry->time <= to;) {
        if (result.count == count_max) {
            return result;
        }
        result = (struct range_sum){result.sum + kv_entry_hash(entry), entry->time, result.count + 1};
    }
    result.to = to;
    return result;
}

bool kv_sums_write(const selkie_node *node, struct kv_range *cursor, struct selkie_writer *out) {
    const struct kv_writer *writer = kv_writer_find(node, cursor->writer);
    for (unsigned count = 0; count < KV_ENTRIES_PER_BATCH && !kv_is_full(out);) {
        if (writer == NULL || writer->is_hidden || writer->sum == 0 || cursor->from >= writer->time) {
            writer = kv_writer_after(node, cursor->writer);
            if (writer == NULL) {
                return true;
            }
            *cursor = (struct kv_range){.writer = writer->id};
            continue;
        }
        const struct range_sum sum = sum_range(writer, cursor->from, writer->time, KV_RANGE_ENTRIES);
        kv_record_write(
            out, &(struct kv_record){.type = KV_SUM, .range = {writer->id, cursor->from, sum.to}, .sum = sum.sum});
        cursor->from = sum.to;
        count += sum.count;
    }
    return false;
}

void kv_sum_receive(selkie_node *node, struct kv_backlog *backlog, const struct kv_record *sum) {
    const struct kv_writer *writer = kv_writer_find(node, sum->range.writer);
    if (writer == NULL) {
        return;
    }
    const struct range_sum own = sum_range(writer, sum->range.from, sum->range.to, KV_SUM_ENTRIES_MAX);
    if (own.sum != sum->sum || own.to != sum->range.to) {
        kv_backlog_enqueue(node, backlog, &backlog->lists, sum->range);
    }
}

/* Lists the start of a range, and returns where it stopped. */
static uint64_t write_list(const struct kv_writer *writer, uint64_t from, uint64_t to, struct selkie_writer *out) {
    struct kv_record list = {.type = KV_LIST, .range = {writer->id, from, to}};
    list.range.to = sum_range(writer, from, to, KV_RANGE_ENTRIES).to;
    kv_record_write(out, &list);
    for (const struct kv_entry *entry = kv_entries_after(writer, from); entry != NULL && entry->time <= list.range.to;
         entry = kv_entries_after(writer, entry->time)) {
        if (entry->kind != KV_TOMBSTONE) {
            kv_list_add(out, &list, entry->time);
        }
    }
    kv_record_finish(out, &list);
    return list.range.to;
}

/* A list ends at our time for the writer, because we know nothing about later versions. */
bool kv_lists_write(const selkie_node *node, struct kv_backlog *backlog, struct selkie_writer *out) {
    unsigned count = 0;
    for (struct kv_range *range; (range = kv_queue_first(&backlog->lists)) != NULL;) {
        const struct kv_writer *writer = kv_writer_find(node, range->writer);
        const uint64_t to = writer != NULL && !writer->is_hidden ? kv_min(range->to, writer->time) : 0;
        if (range->from >= to) {
            kv_queue_pop(&backlog->lists);
        } else if (count >= KV_ENTRIES_PER_BATCH || kv_is_full(out)) {
            return false;
        } else {
            range->from = write_list(writer, range->from, to, out);
            count += KV_RANGE_ENTRIES;
        }
    }
    return true;
}

uint64_t kv_list_receive(selkie_node *node, const struct kv_backlog *source, struct kv_record *list) {
    const struct kv_writer *writer = kv_writer_find(node, list->range.writer);
    uint64_t time = list->range.from, listed = 0, dropped = 0;
    for (struct kv_entry *entry;
         writer != NULL && (entry = kv_entries_after(writer, time)) != NULL && entry->time <= list->range.to;) {
        time = entry->time;
        while (listed < time) {
            listed = kv_list_next(list, &listed) ? listed : NEVER;
        }
        if (listed == time || entry->kind == KV_TOMBSTONE) {
            continue;
        }
        if (writer->id == node->kv->own.roles[KV_EPHEMERAL].id) {
            kv_own_reissue_ephemeral(node);
            return 0;
        }
        kv_entries_remove(node, entry);
        dropped++;
    }
    if (dropped > 0) {
        kv_backlogs_list(node, source, list->range);
    }
    return dropped;
}
