/* A queue of entries to send, each a number of times. The entry with the highest priority goes first, then the one with
 * the most transmissions left, then the largest one that fits. Each operation takes O(1) or O(log n), also when nothing
 * fits. */
#ifndef SELKIE_ENGINE_BACKLOG_H
#define SELKIE_ENGINE_BACKLOG_H

#include "base/pages.h"
#include "base/random.h"

#define BACKLOG_NONE UINT32_MAX

/* The entries of a bucket and the bucket itself are linked in a circle. So no entry needs to know its bucket, and a
 * series of entries moves to another bucket in one step. */
#define BACKLOG_BUCKET ((uint32_t)1 << 31) /* set in links to the bucket with this number, not to an entry */

struct backlog_entry {
    uint32_t item;
    uint32_t previous;
    uint32_t next; /* also links free and taken entries */
};

struct backlog {
    struct random *random;
    struct pages entries;
    struct pages buckets; /* lists of entries with equal priority, transmissions and size; nodes of a treap */
    uint32_t count;       /* the number of entries */
    uint32_t free_entry;
    uint32_t used_entries;
    uint32_t free_bucket;
    uint32_t used_buckets;
    uint32_t root;   /* root of the treap */
    uint32_t sizes;  /* the number of different sizes that entries can have */
    uint32_t levels; /* the number of pairs of priority and transmissions that there are buckets for */
};

static inline struct backlog_entry *backlog_entry_at(const struct backlog *backlog, uint32_t number) {
    return (struct backlog_entry *)pages_at_sized(&backlog->entries, number, sizeof(struct backlog_entry));
}

/* Makes an empty backlog for at most `limit` entries (UINT32_MAX: no limit) of at most `sizes` different sizes.
 * Allocates nothing. */
void backlog_init(struct backlog *backlog, const struct selkie_allocator *allocator, struct random *random,
                  uint32_t limit, uint32_t sizes);
void backlog_free(struct backlog *backlog);

/* Returns the bytes of an arena that a backlog of `limit` entries takes at most. */
uint64_t backlog_bytes(uint32_t limit, uint32_t sizes);

/* Makes room for `more` pushes with up to `levels` different pairs of priority and transmissions. Such pushes cannot
 * fail. Returns false if there is no memory, or if the limit would be exceeded. */
bool backlog_grow(struct backlog *backlog, uint32_t more, uint32_t levels);
static inline bool backlog_has_capacity(const struct backlog *backlog, uint32_t more, uint32_t levels) {
    return more <= backlog->entries.capacity - backlog->count && levels <= backlog->levels;
}
static inline bool backlog_reserve(struct backlog *backlog, uint32_t more, uint32_t levels) {
    return backlog_has_capacity(backlog, more, levels) || backlog_grow(backlog, more, levels);
}

/* Makes room for everything that the limit allows. */
bool backlog_reserve_all(struct backlog *backlog);

/* Adds an entry that stands for `item`, with 1 to 255 transmissions and a size up to 65,535. There must be room.
 * Returns its number. */
uint32_t backlog_push(struct backlog *backlog, uint32_t item, unsigned priority, unsigned transmissions, size_t size);

/* Gives an entry a new priority, size and number of transmissions. */
void backlog_renew(struct backlog *backlog, uint32_t entry, unsigned priority, unsigned transmissions, size_t size);

/* Fetches what backlog_renew and backlog_remove read next to the entry. */
void backlog_prefetch_neighbours(const struct backlog *backlog, uint32_t entry);

void backlog_remove(struct backlog *backlog, uint32_t entry);

/* Returns the size of the entry that goes first, or 0 if there is none. */
size_t backlog_first_size(const struct backlog *backlog);

/* Gives every entry `by` more transmissions, or fewer if one of them would exceed 255. Returns false, and changes
 * nothing, if there is no memory. */
bool backlog_add_transmissions(struct backlog *backlog, unsigned by);

/* Fills one packet: look at each candidate in order, take it or pass it, then settle. Meanwhile the backlog must not
 * change in another way. */
struct backlog_fill {
    struct backlog *backlog;
    uint32_t bucket;              /* the bucket of the next candidate */
    uint32_t size;                /* the size of its entries */
    uint32_t entry;               /* the next candidate */
    uint32_t run_first, run_last; /* the current run: taken entries that are still in the bucket, one after the other */
    uint32_t commit_first, commit_last; /* chain of the buckets with taken entries, in order */
};

struct backlog_fill backlog_fill_begin(struct backlog *backlog);

/* Returns the item of the next candidate that fits into `left` bytes, or BACKLOG_NONE. Then either take it into the
 * packet, or pass it. A passed entry is not offered again, except after backlog_fill_rewind. */
uint32_t backlog_fill_next(struct backlog_fill *fill, size_t left);
void backlog_fill_take(struct backlog_fill *fill);
void backlog_fill_skip(struct backlog_fill *fill);

/* Starts again with the first candidate. Taken entries are skipped. */
void backlog_fill_rewind(struct backlog_fill *fill);

/* Counts one transmission for each taken entry. Returns the item of the next entry that has none left, and drops it.
 * Call it until it returns BACKLOG_NONE. */
uint32_t backlog_fill_commit(struct backlog_fill *fill);

#endif
