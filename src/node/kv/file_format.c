#include "node/kv/file_format.h"

#include <sodium.h>
#include <string.h>

#include "base/minmax.h"
#include "base/panic.h"
#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/kv/records.h"

#define KV_MAGIC "selkiekv"
#define KV_CONTINUED (UINT32_C(1) << 31) /* in the size of a block */

enum { KV_MAGIC_SIZE = sizeof KV_MAGIC - 1, KV_FILE_VERSION = 2, KV_LEGACY_FILE_VERSION = 1, KV_CHECKSUM_SIZE = 8 };

/* The checksum leaves out the magic, so that a file with a damaged magic is still recognised as a store file. */
static uint64_t file_header_checksum(const unsigned char *header) {
    return codec_hash(0, header + KV_MAGIC_SIZE, KV_FILE_HEADER_SIZE - KV_MAGIC_SIZE - KV_CHECKSUM_SIZE);
}

void kv_file_header_write(struct selkie_writer *out, uint64_t salt) {
    const unsigned char *header = out->next;
    SELKIE_ASSERT(out->left >= KV_FILE_HEADER_SIZE);
    selkie_put(out, KV_MAGIC, KV_MAGIC_SIZE);
    selkie_put_u32(out, KV_FILE_VERSION);
    selkie_put_u64(out, salt);
    selkie_put_u64(out, file_header_checksum(header));
}

/* A power failure or a bad sector leaves zeros in place of the magic, or of a part of it. */
static bool is_magic_or_zeros(const unsigned char *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        if (bytes[i] != 0 && bytes[i] != (unsigned char)KV_MAGIC[i]) {
            return false;
        }
    }
    return true;
}

/* An invalid header is DAMAGED if the file appears to be a store file, by its magic or its checksum. Otherwise the file
 * is FOREIGN: it is not a store file at all. */
enum selkie_kv_file kv_file_header_read(struct selkie_reader *in, uint64_t *salt, bool *is_legacy) {
    const unsigned char *header = in->next;
    const bool may_be_ours = is_magic_or_zeros(header, min_size(in->left, KV_MAGIC_SIZE));
    uint64_t magic, checksum;
    uint32_t version;
    if (!selkie_get_u64(in, &magic) || !selkie_get_u32(in, &version) || !selkie_get_u64(in, salt) ||
        !selkie_get_u64(in, &checksum)) {
        return may_be_ours ? SELKIE_KV_FILE_DAMAGED : SELKIE_KV_FILE_FOREIGN;
    }
    const bool has_magic = memcmp(header, KV_MAGIC, KV_MAGIC_SIZE) == 0;
    const bool has_checksum = checksum == file_header_checksum(header);
    if (!has_magic || !has_checksum) {
        return may_be_ours || has_checksum ? SELKIE_KV_FILE_DAMAGED : SELKIE_KV_FILE_FOREIGN;
    }
    *is_legacy = version == KV_LEGACY_FILE_VERSION;
    return version == KV_FILE_VERSION || *is_legacy ? SELKIE_KV_FILE_INTACT : SELKIE_KV_FILE_NEWER;
}

void kv_block_header_write(unsigned char *header, uint64_t salt, const struct kv_block *block) {
    struct selkie_writer out = {header, KV_BLOCK_HEADER_SIZE, false};
    selkie_put_u32(&out, block->number);
    selkie_put_u32(&out, (uint32_t)block->records.left | (block->is_continued ? KV_CONTINUED : 0));
    selkie_put_u64(&out, block->time);
    selkie_put_u64(&out, codec_hash(salt, block->records.next, block->records.left));
    selkie_put_u64(&out, codec_hash(salt, header, KV_BLOCK_HEADER_SIZE - KV_CHECKSUM_SIZE));
}

/* Returns false if the header is incomplete or invalid. *checksum gets the checksum of the records, which may go beyond
 * the end of `in`. The header has a checksum of its own, so that a damaged size does not pass for a block that a crash
 * has cut short. */
static bool read_block_header(struct selkie_reader in, uint64_t salt, struct kv_block *block, uint64_t *checksum) {
    const unsigned char *header = in.next;
    uint32_t size = 0;
    uint64_t header_checksum;
    selkie_get_u32(&in, &block->number);
    selkie_get_u32(&in, &size);
    selkie_get_u64(&in, &block->time);
    selkie_get_u64(&in, checksum);
    if (!selkie_get_u64(&in, &header_checksum) || block->time >= KV_TIME_END) {
        return false;
    }
    block->records = (struct selkie_reader){in.next, size & ~KV_CONTINUED, false};
    block->is_continued = (size & KV_CONTINUED) != 0;
    return header_checksum == codec_hash(salt, header, KV_BLOCK_HEADER_SIZE - KV_CHECKSUM_SIZE);
}

bool kv_block_read(struct selkie_reader *in, uint64_t salt, uint32_t number, struct kv_block *block) {
    uint64_t checksum;
    if (!read_block_header(*in, salt, block, &checksum) || block->number != number ||
        block->records.left > in->left - KV_BLOCK_HEADER_SIZE ||
        checksum != codec_hash(salt, block->records.next, block->records.left)) {
        return false;
    }
    in->next += KV_BLOCK_HEADER_SIZE + block->records.left;
    in->left -= KV_BLOCK_HEADER_SIZE + block->records.left;
    return true;
}

/* Returns true if these bytes can be the start of the block with this number, and end before it does. That is what a
 * crash during an append leaves behind. */
static bool kv_block_is_short(struct selkie_reader in, uint64_t salt, uint32_t number) {
    struct kv_block block;
    uint64_t checksum;
    while (in.left > 0 && in.next[in.left - 1] == 0) { /* a power cut can leave the new size without the new bytes */
        in.left--;
    }
    if (in.left < KV_BLOCK_HEADER_SIZE) {
        return true;
    }
    return read_block_header(in, salt, &block, &checksum) && block.number == number &&
           block.records.left > in.left - KV_BLOCK_HEADER_SIZE;
}

/* ---- Reading the records of either version, up to the first invalid block (P39.21) ---- */

/* Returns false at the end of the block, and if it is invalid. */
static bool next_in_block(bool is_legacy, struct kv_legacy_reader *block, struct kv_record *record) {
    if (is_legacy) {
        return kv_legacy_next(block, record);
    }
    return block->in.left > 0 && kv_record_read(&block->in, record);
}

/* Validates the records of a block, and adds its update count, time and Cluster record to the reader. Returns false if
 * a record is malformed, or is of a type that does not belong in a file. */
static bool survey_block(struct kv_file_reader *reader, const struct kv_block *block) {
    struct kv_legacy_reader records = {.in = block->records, .block_time = block->time};
    struct kv_record cluster = {.type = KV_CLUSTER};
    const bool has_cluster = block->number == 0 && !reader->is_legacy;
    if (has_cluster && (!kv_record_read(&records.in, &cluster) || cluster.type != KV_CLUSTER)) {
        return false;
    }
    struct kv_record record;
    size_t update_count = 0;
    while (next_in_block(reader->is_legacy, &records, &record)) {
        const bool is_shared_update = record.type == KV_UPDATE && !record.update.is_ephemeral;
        const bool is_legacy_record = record.type == KV_LEGACY_LIST || record.type == KV_LEGACY_DELTA_END;
        if (!is_shared_update && !is_legacy_record && record.type != KV_CERTIFICATE && record.type != KV_HORIZON) {
            return false;
        }
        update_count += is_shared_update;
    }
    if (records.in.failed) {
        return false;
    }
    if (has_cluster) {
        reader->cluster = cluster.cluster;
        reader->fingerprints = cluster.hashes;
    }
    reader->update_count += update_count;
    reader->last_block_time = max_u64(reader->last_block_time, block->time);
    return true;
}

/* Judges what follows the last valid block: nothing (INTACT), an append that a crash has cut short (TORN), or anything
 * else (DAMAGED). */
static enum selkie_kv_file survey_end(const struct kv_file_reader *reader) {
    const struct selkie_reader rest = reader->unvalidated;
    if (reader->is_in_rewrite) { /* P39.21: a rewrite is flushed before it is used, so no crash explains this */
        return SELKIE_KV_FILE_DAMAGED;
    }
    if (rest.left == 0) {
        return SELKIE_KV_FILE_INTACT;
    }
    return kv_block_is_short(rest, reader->salt, reader->block_count) ? SELKIE_KV_FILE_TORN : SELKIE_KV_FILE_DAMAGED;
}

void kv_file_reader_open(struct kv_file_reader *reader, const void *bytes, size_t size) {
    *reader = (struct kv_file_reader){.state = SELKIE_KV_FILE_INTACT, .rest = {bytes, size, false}};
    if (size == 0) {
        return;
    }
    reader->state = kv_file_header_read(&reader->rest, &reader->salt, &reader->is_legacy);
    reader->unvalidated = reader->rest;
    reader->is_in_rewrite = true; /* every file starts with one */
}

/* Validates the next block. Returns false if there is no further valid block. reader->state then says how the file
 * ends. */
bool kv_file_reader_validate_next(struct kv_file_reader *reader) {
    struct kv_block block;
    if (reader->state != SELKIE_KV_FILE_INTACT) {
        return false;
    }
    if (!kv_block_read(&reader->unvalidated, reader->salt, reader->block_count, &block)) {
        reader->state = survey_end(reader);
        return false;
    }
    if (!survey_block(reader, &block)) {
        reader->state = SELKIE_KV_FILE_DAMAGED;
        return false;
    }
    reader->block_count++;
    reader->is_in_rewrite = block.is_continued;
    return true;
}

void kv_file_reader_init(struct kv_file_reader *reader, const void *bytes, size_t size) {
    kv_file_reader_open(reader, bytes, size);
    while (kv_file_reader_validate_next(reader)) {
    }
}

/* Goes through the blocks that the validation has accepted. Skips the Cluster record, which the validation has already
 * put into the reader. */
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

/* ---- Fingerprints ---- */

/* Fingerprints tie a file to its cluster (P39.23). Each is a salted hash of the cluster's name. There is one for each
 * of our keys, one for each of our authorities, and one without a key if we accept plaintext. So a file has a
 * fingerprint in common with us if the member that wrote it could have talked to us. */

static uint32_t authority_count(const selkie_node *node) {
    return node->trust != NULL ? node->trust->authority_count : 0;
}

uint32_t kv_fingerprints_count(const selkie_node *node) {
    const bool accepts_plaintext = node->keys.count == 0 || node->plaintext != SELKIE_PLAINTEXT_REFUSE;
    return node->keys.count + authority_count(node) + (accepts_plaintext && trust_accepts_unsigned(node));
}

_Static_assert(SELKIE_KEY_SIZE == PUBLIC_KEY_SIZE, "both are keys of fingerprints");

/* The keys come first, then the authorities (P43.13). Returns NULL for plaintext. */
static const unsigned char *fingerprint_key(const selkie_node *node, uint32_t index) {
    if (index < node->keys.count) {
        return node->keys.secret[index];
    }
    index -= node->keys.count;
    return index < authority_count(node) ? node->trust->authorities[index].keys->key : NULL;
}

/* Returns a hash of the salt and the cluster's name, keyed with our key or authority number `index`. It ties the file
 * to its cluster without revealing a key (P39.23). */
static uint64_t cluster_fingerprint(const selkie_node *node, uint64_t salt, uint32_t index) {
    static const char purpose[] = "selkie kv file";
    unsigned char message[sizeof purpose + sizeof salt + sizeof node->cluster];
    struct selkie_writer out = {message, sizeof message, false};
    selkie_put(&out, purpose, sizeof purpose);
    selkie_put_u64(&out, salt);
    selkie_put(&out, node->cluster, sizeof node->cluster);

    const unsigned char *key = fingerprint_key(node, index);
    unsigned char hash[crypto_generichash_BYTES_MIN];
    crypto_generichash(hash, sizeof hash, message, sizeof message, key, key != NULL ? SELKIE_KEY_SIZE : 0);
    uint64_t fingerprint = 0;
    selkie_get_u64(&(struct selkie_reader){hash, sizeof hash, false}, &fingerprint);
    return fingerprint;
}

void kv_fingerprints_write(const selkie_node *node, uint64_t salt, struct selkie_writer *out) {
    for (uint32_t i = 0; i < kv_fingerprints_count(node); i++) {
        selkie_put_u64(out, cluster_fingerprint(node, salt, i));
    }
}

static bool has_fingerprint(struct selkie_reader fingerprints, uint64_t wanted) {
    uint64_t fingerprint;
    while (selkie_get_u64(&fingerprints, &fingerprint)) {
        if (fingerprint == wanted) {
            return true;
        }
    }
    return false;
}

uint32_t kv_fingerprints_in_common(const selkie_node *node, uint64_t salt, struct selkie_reader fingerprints) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < kv_fingerprints_count(node); i++) {
        count += has_fingerprint(fingerprints, cluster_fingerprint(node, salt, i));
    }
    return count;
}
