#include "node/kv/records.h"

#include <sodium.h>
#include <string.h>

#include "node/core/codec.h"
#include "node/members/tag_strings.h"

enum { ITEM_TOMBSTONE = 1, ITEM_TTL = 2, ITEM_DATE = 4, ITEM_FLAG_BITS = 3 };

uint64_t kv_ephemeral_writer(const struct selkie_inet *member) {
    static const unsigned char key[crypto_shorthash_KEYBYTES];
    unsigned char identity[32], hash[crypto_shorthash_BYTES];
    struct selkie_writer out = {identity, sizeof identity, false};
    uint64_t writer = 0;
    codec_put_marked_identity(&out, member);
    crypto_shorthash(hash, identity, sizeof identity - out.left, key);
    selkie_get_u64(&(struct selkie_reader){hash, sizeof hash, false}, &writer);
    return writer | 1;
}

/* ---- Writing ---- */

void kv_put_number(struct selkie_writer *out, uint64_t number) {
    unsigned char bytes[10];
    size_t size = 0;
    for (; number >= 0x80; number >>= 7) {
        bytes[size++] = (unsigned char)(number | 0x80);
    }
    bytes[size++] = (unsigned char)number;
    selkie_put(out, bytes, size);
}

static void put_delta_head(struct selkie_writer *out, const struct kv_record *record) {
    if (kv_is_ephemeral(record->range.writer)) {
        selkie_put_u8(out, KV_EPHEMERAL_DELTA);
        codec_put_marked_identity(out, &record->member);
    } else {
        selkie_put_u8(out, KV_DELTA);
        selkie_put_u64(out, record->range.writer);
    }
    kv_put_number(out, record->range.from);
}

void kv_record_write(struct selkie_writer *out, const struct kv_record *record) {
    const enum kv_record_type type = record->type;
    if (type == KV_DELTA) {
        put_delta_head(out, record);
        return;
    }
    selkie_put_u8(out, (uint8_t)type);
    if (type == KV_OPEN || type == KV_ACCEPT) {
        selkie_put_u8(out, record->is_child);
        kv_put_number(out, record->date);
    }
    if (type == KV_VECTOR || type == KV_SUM || type == KV_LIST) {
        selkie_put_u64(out, record->range.writer);
        kv_put_number(out, type == KV_VECTOR ? record->range.to : record->range.from);
    }
    if (type == KV_SUM) {
        kv_put_number(out, record->range.to - record->range.from);
    }
    if (type == KV_SUM || type == KV_DIGEST) {
        selkie_put_u64(out, record->sum);
    }
}

/* Each time in a body is written as its distance from the previous time. */
static uint64_t previous_time(const struct kv_record *record) {
    return record->last != 0 ? record->last : record->range.from;
}

void kv_list_add(struct selkie_writer *out, struct kv_record *record, uint64_t time) {
    kv_put_number(out, time - previous_time(record));
    record->last = time;
}

void kv_delta_add(struct selkie_writer *out, struct kv_record *record, const struct kv_item *item) {
    const unsigned flags = (item->is_tombstone ? ITEM_TOMBSTONE : 0u) | (item->ttl_us != 0 ? ITEM_TTL : 0u) |
                           (item->date != 0 ? ITEM_DATE : 0u);
    kv_list_add(out, record, item->time);
    selkie_put_u8(out, (uint8_t)item->key_size);
    kv_put_number(out, (uint64_t)item->value_size << ITEM_FLAG_BITS | flags);
    if (item->ttl_us != 0) {
        kv_put_number(out, (item->ttl_us + 999) / 1000);
    }
    if (item->date != 0) {
        kv_put_number(out, item->date);
    }
    selkie_put(out, item->key, item->key_size);
    selkie_put(out, item->value, item->value_size);
}

void kv_record_finish(struct selkie_writer *out, const struct kv_record *record) {
    kv_put_number(out, 0);
    kv_put_number(out, record->range.to - previous_time(record));
}

/* ---- Reading. Invalid input sets `failed` of the reader, so that all later reads fail. ---- */

static bool require_input(struct selkie_reader *in, bool condition) {
    in->failed = in->failed || !condition;
    return !in->failed;
}

bool kv_get_number(struct selkie_reader *in, uint64_t *number) {
    uint8_t byte;
    *number = 0;
    for (unsigned shift = 0; shift < 63 && selkie_get_u8(in, &byte); shift += 7) {
        *number |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            return true;
        }
    }
    return require_input(in, false);
}

static bool get_time_after(struct selkie_reader *in, uint64_t earlier, uint64_t *time) {
    uint64_t distance;
    kv_get_number(in, &distance);
    *time = earlier + distance;
    return require_input(in, *time < KV_TIME_END);
}

static const void *borrow_bytes(struct selkie_reader *in, size_t size) {
    const void *bytes = in->next;
    if (require_input(in, size <= in->left)) {
        in->next += size;
        in->left -= size;
    }
    return bytes;
}

bool kv_list_next(struct kv_record *record, uint64_t *time) {
    const uint64_t previous = previous_time(record);
    if (!get_time_after(&record->body, previous, time) || *time == previous) {
        return false;
    }
    record->last = *time;
    return true;
}

bool kv_delta_next(struct kv_record *record, struct kv_item *item) {
    struct selkie_reader *in = &record->body;
    uint64_t form, ttl_ms = 0;
    uint8_t key_size;
    *item = (struct kv_item){0};
    if (!kv_list_next(record, &item->time) || !selkie_get_u8(in, &key_size) || !kv_get_number(in, &form)) {
        return false;
    }
    if ((form & ITEM_TTL) != 0 && kv_get_number(in, &ttl_ms)) {
        require_input(in, ttl_ms > 0 && ttl_ms <= SELKIE_KV_TTL_MAX / 1000);
    }
    if ((form & ITEM_DATE) != 0 && get_time_after(in, 0, &item->date)) {
        require_input(in, ttl_ms > 0);
    }
    item->is_tombstone = (form & ITEM_TOMBSTONE) != 0;
    require_input(in, key_size > 0 && form >> ITEM_FLAG_BITS <= SELKIE_KV_VALUE_MAX);
    require_input(in, !item->is_tombstone || form == ITEM_TOMBSTONE);
    item->ttl_us = ttl_ms * 1000;
    item->key_size = key_size;
    item->value_size = (size_t)(form >> ITEM_FLAG_BITS);
    item->key = borrow_bytes(in, item->key_size);
    item->value = borrow_bytes(in, item->value_size);
    return !in->failed;
}

static bool has_valid_key(const struct kv_item *item) {
    char key[SELKIE_KV_KEY_MAX + 1];
    memcpy(key, item->key, item->key_size);
    key[item->key_size] = '\0';
    return strlen(key) == item->key_size && tags_is_text(key);
}

/* Walks through a copy of the record, so that no part of an invalid record is ever applied. */
static void read_record_body(struct selkie_reader *in, struct kv_record *record) {
    get_time_after(in, 0, &record->range.from);
    record->body = *in;
    struct kv_record walk = *record;
    struct kv_item item;
    while (record->type == KV_DELTA ? kv_delta_next(&walk, &item) && require_input(&walk.body, has_valid_key(&item))
                                    : kv_list_next(&walk, &item.time)) {
    }
    *in = walk.body;
    get_time_after(in, previous_time(&walk), &record->range.to);
}

static void read_writer_id(struct selkie_reader *in, struct kv_record *record) {
    selkie_get_u64(in, &record->range.writer);
    require_input(in,
                  record->range.writer != 0 && !(record->type == KV_DELTA && kv_is_ephemeral(record->range.writer)));
}

bool kv_record_read(struct selkie_reader *in, struct kv_record *record) {
    uint8_t type = 0, flags = 0;
    *record = (struct kv_record){0};
    if (!selkie_get_u8(in, &type) || !require_input(in, type >= KV_OPEN && type < KV_RECORD_TYPES)) {
        return false;
    }
    record->type = type == KV_EPHEMERAL_DELTA ? KV_DELTA : (enum kv_record_type)type;
    if (type == KV_OPEN || type == KV_ACCEPT) {
        selkie_get_u8(in, &flags);
        record->is_child = (flags & 1) != 0;
        get_time_after(in, 0, &record->date);
    } else if (type == KV_EPHEMERAL_DELTA && require_input(in, codec_get_marked_identity(in, &record->member))) {
        record->range.writer = kv_ephemeral_writer(&record->member);
        read_record_body(in, record);
    } else if (type == KV_DELTA || type == KV_LIST) {
        read_writer_id(in, record);
        read_record_body(in, record);
    } else if (type == KV_VECTOR) {
        read_writer_id(in, record);
        get_time_after(in, 0, &record->range.to);
    } else if (type == KV_SUM) {
        read_writer_id(in, record);
        get_time_after(in, 0, &record->range.from);
        get_time_after(in, record->range.from, &record->range.to);
    }
    if (type == KV_SUM || type == KV_DIGEST) {
        selkie_get_u64(in, &record->sum);
    }
    return !in->failed;
}
