/* The records that links and the file carry. Section 39 of docs/protocol.md has the formats. This file only encodes and
 * decodes, and knows no node. */
#ifndef SELKIE_NODE_KV_RECORDS_H
#define SELKIE_NODE_KV_RECORDS_H

#include "selkie/bytes.h"
#include "selkie/kv.h"

#define KV_TIME_END (UINT64_C(1) << 62) /* times and dates from here on are invalid */

enum kv_record_type {
    KV_OPEN = 1,        /* starts a session of a link */
    KV_ACCEPT,          /* the reply to it */
    KV_CLOSE,           /* ends a session, or refuses it */
    KV_VECTOR,          /* the sender's time for one writer */
    KV_VECTOR_END,      /* the sender has told its whole version vector */
    KV_DELTA,           /* the entries of a writer between two times */
    KV_EPHEMERAL_DELTA, /* the same, with a member in place of the writer. It is read as KV_DELTA */
    KV_DELTAS_END,      /* the sender has sent all that the receiver lacked */
    KV_DIGEST,          /* of all entries */
    KV_SUM,             /* the digest of a range */
    KV_SUMS_END,        /* the sender has sent sums for all its entries */
    KV_LIST,            /* the times of the sender's entries in a range */
    KV_LISTS_END,       /* the sender has answered all sums */
    KV_CHECKED,         /* anti-entropy is over for the sender */
    KV_SYNCED,          /* the sender is synced, and has sent all that it has */
    KV_UNSETTLED,       /* the next deltas may cover deletes without their tombstones: settling.h */
    KV_SETTLED,         /* anti-entropy or lists for those have been sent */
    KV_RECORD_TYPES
};

enum {
    KV_RANGE_ENTRIES = 256, /* the entries in a sum or a list that we send */
    /* Enough for a delta with one item, for a list, or for all short records together. */
    KV_RECORD_MAX = SELKIE_KV_KEY_MAX + SELKIE_KV_VALUE_MAX + 256
};

/* The times of a writer after `from`, up to and including `to`. */
struct kv_range {
    uint64_t writer, from, to;
};

struct kv_record {
    enum kv_record_type type;
    struct kv_range range;     /* DELTA, SUM, LIST. VECTOR: `to` is the time */
    struct selkie_inet member; /* of an ephemeral writer's DELTA */
    uint64_t sum;              /* DIGEST, SUM */
    uint64_t date;             /* OPEN, ACCEPT: the sender's wall-clock time */
    bool is_child;             /* OPEN, ACCEPT: the receiver is the sender's parent */
    struct selkie_reader body; /* DELTA, LIST: for kv_delta_next and kv_list_next */
    uint64_t last;             /* the time that those returned last */
};

/* An entry in a delta. */
struct kv_item {
    const char *key; /* not terminated */
    const void *value;
    size_t key_size, value_size;
    uint64_t time;
    uint64_t ttl_us; /* 0: no expiry. It is sent in milliseconds, rounded up */
    uint64_t date;   /* only in the file: the wall-clock time at which it expires; 0: after ttl_us */
    bool is_tombstone;
};

/* Ephemeral writers are odd, and the others are even. */
static inline bool kv_is_ephemeral(uint64_t writer) {
    return (writer & 1) != 0;
}
uint64_t kv_ephemeral_writer(const struct selkie_inet *member);

/* Returns true if the buffer may have no space for another record or item. */
static inline bool kv_is_full(const struct selkie_writer *out) {
    return out->left < KV_RECORD_MAX;
}

/* Variable-length numbers below 2^63. */
void kv_put_number(struct selkie_writer *out, uint64_t number);
bool kv_get_number(struct selkie_reader *in, uint64_t *number);

/* Writes a record. For a delta or a list it writes only the head, and the functions below continue it. */
void kv_record_write(struct selkie_writer *out, const struct kv_record *record);
void kv_delta_add(struct selkie_writer *out, struct kv_record *record, const struct kv_item *item);
void kv_list_add(struct selkie_writer *out, struct kv_record *record, uint64_t time);
void kv_record_finish(struct selkie_writer *out, const struct kv_record *record); /* with the final range.to */

/* Reads and validates a whole record. Returns false if it is not valid. */
bool kv_record_read(struct selkie_reader *in, struct kv_record *record);

/* Iterate over the body of a valid record, in ascending order of time. */
bool kv_delta_next(struct kv_record *record, struct kv_item *item);
bool kv_list_next(struct kv_record *record, uint64_t *time);

#endif
