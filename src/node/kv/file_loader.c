#include "node/kv/file_loader.h"

#include "node/kv/anti_entropy.h"
#include "node/kv/file_format.h"
#include "node/kv/store.h"

/* All dates of a file come from one process, so their differences are right even if its wall clock was wrong. The TTL
 * that was left at the last date is thus the most that can be left now. Returns false if that is none. */
static bool age_item(const selkie_node *node, struct kv_item *item, uint64_t block_date, uint64_t last_date) {
    const uint64_t date = item->date != 0 ? item->date : block_date + item->ttl_us;
    if (item->ttl_us <= last_date - block_date) {
        return false;
    }
    item->ttl_us -= last_date - block_date;
    item->date = date < kv_clock_date(node) + item->ttl_us ? date : 0;
    return true;
}

/* Each item was the current entry when it was written, so it replaces earlier items whatever their versions are: a
 * write can follow a later delete whose tombstone was already dropped. */
static bool load_item(selkie_node *node, struct kv_writer *writer, struct kv_item *item, uint64_t block_date,
                      uint64_t last_date) {
    const struct kv_name name = kv_item_name(writer, item);
    struct kv_entry *old = kv_entries_find(node, &name);
    if (!item->is_tombstone && (item->ttl_us == 0 || age_item(node, item, block_date, last_date))) {
        return kv_entries_put(node, writer, old, item);
    }
    if (old != NULL) {
        kv_entries_remove(node, old);
    }
    return true;
}

/* This and the following functions return 0, INVALID or NO_MEMORY. */
static int load_delta(selkie_node *node, struct kv_record *delta, uint64_t block_date, uint64_t last_date) {
    const struct kv_range *range = &delta->range;
    struct kv_item item;
    if (kv_is_ephemeral(range->writer) || range->from > kv_writer_time(node, range->writer)) {
        return SELKIE_NODE_E_INVALID;
    }
    struct kv_writer *writer = kv_writer_find(node, range->writer);
    writer = writer != NULL ? writer : kv_writer_add(node, range->writer, NULL);
    if (writer == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    kv_clock_observe(node, range->to);
    while (kv_delta_next(delta, &item)) {
        if (item.time <= writer->time) {
            continue;
        }
        if (!load_item(node, writer, &item, block_date, last_date)) {
            return SELKIE_NODE_E_NO_MEMORY;
        }
        kv_writer_set_time(node, writer, item.time);
    }
    kv_writer_set_time(node, writer, kv_max(writer->time, range->to));
    return 0;
}

static int load_block(selkie_node *node, struct kv_block *block, uint64_t last_date) {
    struct kv_record record;
    int error = 0;
    while (error == 0 && block->records.left > 0) {
        if (!kv_record_read(&block->records, &record) || (record.type != KV_DELTA && record.type != KV_LIST)) {
            error = SELKIE_NODE_E_INVALID;
        } else if (record.type == KV_DELTA) {
            error = load_delta(node, &record, block->date, last_date);
        } else {
            kv_list_receive(node, NULL, &record);
        }
    }
    return error;
}

static int load_blocks(selkie_node *node, struct selkie_reader in, uint64_t salt, enum selkie_kv_file *state) {
    struct selkie_reader rest = in;
    struct kv_block block;
    uint64_t last_date = 0;
    uint32_t count = 0;
    bool is_in_rewrite = true; /* every file starts with one */
    for (; kv_block_read(&rest, salt, count, &block); count++) {
        last_date = kv_max(last_date, block.date);
        is_in_rewrite = block.is_continued;
    }
    if (is_in_rewrite) { /* it was synced before it became the file, so no crash explains this */
        *state = SELKIE_KV_FILE_DAMAGED;
    } else if (rest.left > 0) {
        *state = kv_block_is_short(rest, salt, count) ? SELKIE_KV_FILE_TORN : SELKIE_KV_FILE_DAMAGED;
    }
    int error = 0;
    for (uint32_t number = 0; error == 0 && kv_block_read(&in, salt, number, &block); number++) {
        error = load_block(node, &block, last_date);
    }
    return error;
}

int kv_file_load(selkie_node *node, const void *bytes, size_t size, enum selkie_kv_file *state) {
    struct selkie_reader in = {bytes, size, false};
    struct kv *kv = node->kv;
    uint64_t salt = 0;
    if (state == NULL || (bytes == NULL && size > 0) || kv->writers.count > 0 || kv->links.count > 0 ||
        kv->revision > 0) {
        return SELKIE_NODE_E_INVALID;
    }
    *state = size > 0 ? kv_file_header_read(&in, &salt) : SELKIE_KV_FILE_INTACT;
    const int error = size > 0 && *state == SELKIE_KV_FILE_INTACT ? load_blocks(node, in, salt, state) : 0;
    if (error == SELKIE_NODE_E_INVALID) {
        *state = SELKIE_KV_FILE_DAMAGED;
    }
    if (*state != SELKIE_KV_FILE_DAMAGED) { /* the host moves a damaged file away, so a new file is due at once */
        kv->file.written_revision = kv->file.synced_revision = kv->revision;
    }
    kv_wake(node);
    return error == SELKIE_NODE_E_NO_MEMORY ? error : 0;
}
