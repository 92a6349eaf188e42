#include "node/kv/file_reader.h"

#include "base/minmax.h"
#include "node/kv/file_format.h"

/* Returns false at the end of the block, and if it is invalid. */
static bool next_in_block(bool is_legacy, struct kv_legacy_reader *block, struct kv_record *record) {
    if (is_legacy) {
        return kv_legacy_next(block, record);
    }
    return block->in.left > 0 && kv_record_read(&block->in, record);
}

/* Returns false if the records are not those of a file. */
static bool survey_block(struct kv_file_reader *reader, const struct kv_block *block) {
    struct kv_legacy_reader records = {.in = block->records, .block_time = block->time};
    struct kv_record cluster = {.type = KV_CLUSTER};
    const bool has_cluster = block->number == 0 && !reader->is_legacy;
    if (has_cluster && (!kv_record_read(&records.in, &cluster) || cluster.type != KV_CLUSTER)) {
        return false;
    }
    struct kv_record record;
    bool has_updates = false;
    while (next_in_block(reader->is_legacy, &records, &record)) {
        const bool is_shared_update = record.type == KV_UPDATE && !record.update.is_ephemeral;
        if (!is_shared_update && record.type != KV_LEGACY_LIST && record.type != KV_LEGACY_DELTA_END) {
            return false;
        }
        has_updates = has_updates || is_shared_update;
    }
    if (records.in.failed) {
        return false;
    }
    if (has_cluster) {
        reader->cluster = cluster.cluster;
        reader->fingerprints = cluster.hashes;
    }
    reader->has_updates = reader->has_updates || has_updates;
    reader->last_block_time = max_u64(reader->last_block_time, block->time);
    return true;
}

static enum selkie_kv_file survey_blocks(struct kv_file_reader *reader) {
    struct selkie_reader rest = reader->rest;
    struct kv_block block;
    bool is_in_rewrite = true; /* every file starts with one */
    while (kv_block_read(&rest, reader->salt, reader->block_count, &block)) {
        if (!survey_block(reader, &block)) {
            return SELKIE_KV_FILE_DAMAGED;
        }
        reader->block_count++;
        is_in_rewrite = block.is_continued;
    }
    if (is_in_rewrite) { /* P39.21: a rewrite is synced before it becomes the file, so no crash explains this */
        return SELKIE_KV_FILE_DAMAGED;
    }
    if (rest.left == 0) {
        return SELKIE_KV_FILE_INTACT;
    }
    return kv_block_is_short(rest, reader->salt, reader->block_count) ? SELKIE_KV_FILE_TORN : SELKIE_KV_FILE_DAMAGED;
}

void kv_file_reader_init(struct kv_file_reader *reader, const void *bytes, size_t size) {
    *reader = (struct kv_file_reader){.state = SELKIE_KV_FILE_INTACT, .rest = {bytes, size, false}};
    if (size == 0) {
        return;
    }
    reader->state = kv_file_header_read(&reader->rest, &reader->salt, &reader->is_legacy);
    if (reader->state == SELKIE_KV_FILE_INTACT) {
        reader->state = survey_blocks(reader);
    }
}

bool kv_file_reader_next(struct kv_file_reader *reader, struct kv_record *record) {
    for (;;) {
        while (next_in_block(reader->is_legacy, &reader->block, record)) {
            if (record->type != KV_CLUSTER) {
                return true;
            }
        }
        struct kv_block block;
        if (reader->next_block == reader->block_count ||
            !kv_block_read(&reader->rest, reader->salt, reader->next_block, &block)) {
            return false;
        }
        reader->next_block++;
        reader->block = (struct kv_legacy_reader){.in = block.records, .block_time = block.time};
    }
}
