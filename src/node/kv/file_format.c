#include "node/kv/file_format.h"

#include <string.h>

#include "base/minmax.h"
#include "base/panic.h"
#include "node/core/codec.h"
#include "node/kv/records.h"

#define KV_MAGIC "selkiekv"
#define KV_CONTINUED (UINT32_C(1) << 31) /* in the size of a block */

enum { KV_MAGIC_SIZE = sizeof KV_MAGIC - 1, KV_FILE_VERSION = 2, KV_LEGACY_FILE_VERSION = 1, KV_CHECKSUM_SIZE = 8 };

/* It leaves out the magic, so that a file with a damaged magic is still recognised as ours. */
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

enum selkie_kv_file kv_file_header_read(struct selkie_reader *in, uint64_t *salt, bool *is_legacy) {
    const unsigned char *header = in->next;
    const bool has_magic = memcmp(header, KV_MAGIC, min_size(in->left, KV_MAGIC_SIZE)) == 0;
    uint64_t magic, checksum;
    uint32_t version;
    if (!selkie_get_u64(in, &magic) || !selkie_get_u32(in, &version) || !selkie_get_u64(in, salt) ||
        !selkie_get_u64(in, &checksum)) {
        return has_magic ? SELKIE_KV_FILE_DAMAGED : SELKIE_KV_FILE_FOREIGN;
    }
    const bool has_checksum = checksum == file_header_checksum(header);
    if (!has_magic || !has_checksum) {
        return has_magic || has_checksum ? SELKIE_KV_FILE_DAMAGED : SELKIE_KV_FILE_FOREIGN;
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

/* The header has a checksum of its own, so that a damaged size does not pass for a short block. The records that it
 * announces may go beyond the end of `in`. */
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

bool kv_block_is_short(struct selkie_reader in, uint64_t salt, uint32_t number) {
    struct kv_block block;
    uint64_t checksum;
    if (in.left < KV_BLOCK_HEADER_SIZE) {
        return true;
    }
    return read_block_header(in, salt, &block, &checksum) && block.number == number &&
           block.records.left > in.left - KV_BLOCK_HEADER_SIZE;
}
