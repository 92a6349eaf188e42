/* Reads the records of a file of either version, up to its first invalid block (P39.21). It knows no node. */
#ifndef SELKIE_NODE_KV_FILE_READER_H
#define SELKIE_NODE_KV_FILE_READER_H

#include "node/kv/legacy.h"

/* Copy it to read the file more than once. */
struct kv_file_reader {
    /* About the valid part of the file. */
    enum selkie_kv_file state; /* never OTHER_CLUSTER */
    bool is_legacy;            /* version 0.3 wrote it */
    uint64_t salt;
    uint32_t block_count;
    uint64_t last_block_time; /* on the wall clock */
    bool has_updates;
    struct kv_cluster cluster; /* these two are zero in a legacy file, and in one without blocks */
    struct selkie_reader fingerprints;

    /* The position. */
    struct selkie_reader rest; /* after the current block */
    uint32_t next_block;
    struct kv_legacy_reader block; /* the rest of the current block, and its time */
};

/* Validates the whole file. The bytes have to outlive the reader. */
void kv_file_reader_init(struct kv_file_reader *reader, const void *bytes, size_t size);

/* Reads the next Update, or the next legacy List or end of a delta. Returns false at the end. */
bool kv_file_reader_next(struct kv_file_reader *reader, struct kv_record *record);

#endif
