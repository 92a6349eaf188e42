/* The backlog is a transmit queue: each entry is sent a given number of times, and is then dropped. The engine has one
 * backlog for updates and one for broadcasts.
 *
 * Entries are sent in order of priority, then of most transmissions left, then of largest size. Entries that do not fit
 * into the packet are skipped (P13.4, P13.5, P14.9). Costs grow with the number of buckets, not of entries. */
#ifndef SELKIE_ENGINE_BACKLOG_H
#define SELKIE_ENGINE_BACKLOG_H

#include "base/list.h"
#include "base/pages.h"

#define BACKLOG_NONE UINT32_MAX

enum { BACKLOG_PRIORITIES = 4 };

/* A bucket holds all entries with the same priority, transmissions left and size. The entries and the bucket itself
 * form a circular doubly linked list. An entry therefore needs no reference to its bucket, and a series of entries can
 * move to another bucket in one step. */
#define BACKLOG_BUCKET ((uint32_t)1 << 31) /* set in a link that refers to a bucket instead of an entry */

struct backlog_entry {
    uint32_t item; /* the owner's number for what is to be sent */
    uint32_t previous;
    uint32_t next; /* also links the free list, and the entries that a fill has taken */
};

struct backlog {
    struct pages entries;
    struct pages buckets;     /* struct bucket */
    struct list by_rank;      /* the buckets that are in use */
    struct list_link *finger; /* the bucket at which the next search starts; NULL only if none is in use */
    struct list_link *free_bucket;
    uint32_t count;        /* the number of entries */
    uint32_t free_entry;   /* the head of the list of free entries */
    uint32_t used_entries; /* the number of entries that were ever used */
    uint32_t used_buckets;
    uint32_t size_count;      /* the number of different sizes that entries can have */
    uint32_t reserved_levels; /* the number of (priority, transmissions) pairs that memory is reserved for */
};

static inline struct backlog_entry *backlog_entry_at(const struct backlog *backlog, uint32_t number) {
    return (struct backlog_entry *)pages_at_sized(&backlog->entries, number, sizeof(struct backlog_entry));
}

/* Initialises an empty backlog for at most `limit` entries (UINT32_MAX: no limit) of at most `size_count` different
 * sizes. Allocates nothing. */
void backlog_init(struct backlog *backlog, const struct selkie_allocator *allocator, uint32_t limit,
                  uint32_t size_count);
void backlog_free(struct backlog *backlog);

/* Returns the maximum number of arena bytes that a backlog of `limit` entries needs. */
uint64_t backlog_bytes(uint32_t limit, uint32_t sizes);

/* backlog_reserve reserves memory for `more` pushes with up to `levels` different (priority, transmissions) pairs, so
 * that these pushes cannot fail. It returns false if there is no memory, or if the limit would be exceeded.
 * backlog_grow is its slow path. */
bool backlog_grow(struct backlog *backlog, uint32_t more, uint32_t levels);
static inline bool backlog_has_capacity(const struct backlog *backlog, uint32_t more, uint32_t levels) {
    return more <= backlog->entries.capacity - backlog->count && levels <= backlog->reserved_levels;
}
static inline bool backlog_reserve(struct backlog *backlog, uint32_t more, uint32_t levels) {
    return backlog_has_capacity(backlog, more, levels) || backlog_grow(backlog, more, levels);
}

/* Reserves memory for as many entries as the limit allows. */
bool backlog_reserve_all(struct backlog *backlog);

/* Adds an entry for `item`, with 1 to 255 transmissions and a size of up to 65,535. Memory must have been reserved.
 * Returns the number of the entry. */
uint32_t backlog_push(struct backlog *backlog, uint32_t item, unsigned priority, unsigned transmissions, size_t size);

/* Gives an entry a new priority, size and number of transmissions. */
void backlog_renew(struct backlog *backlog, uint32_t entry, unsigned priority, unsigned transmissions, size_t size);

/* Prefetches the list neighbours of an entry, which backlog_renew and backlog_remove will access. */
void backlog_prefetch_neighbours(const struct backlog *backlog, uint32_t entry);

void backlog_remove(struct backlog *backlog, uint32_t entry);

/* Returns the size of the entry that is sent first, or 0 if the backlog is empty. */
size_t backlog_first_size(const struct backlog *backlog);

/* Gives every entry `by` more transmissions. `by` is reduced if an entry would exceed 255. Returns false, and changes
 * nothing, if there is no memory. `priorities` is the number of different priorities that the owner uses. */
bool backlog_add_transmissions(struct backlog *backlog, unsigned by, unsigned priorities);

/* An iterator that chooses the entries for one packet. A candidate is an entry that it offers. Get each candidate with
 * backlog_fill_next, and either take it or skip it. Then call backlog_fill_commit to count the transmissions. The
 * backlog must not be changed in any other way meanwhile. */
struct backlog_fill {
    struct backlog *backlog;
    struct list_link *bucket;     /* the bucket of the next candidate */
    uint32_t entry_size;          /* the size of its entries */
    uint32_t entry;               /* the next candidate */
    uint32_t run_first, run_last; /* the current run: consecutive taken entries that are still linked in the bucket */
    uint32_t taken_first, taken_last; /* the entries of earlier runs */
};

struct backlog_fill backlog_fill_begin(struct backlog *backlog);

/* Returns the item of the next candidate that fits into `space` bytes, or BACKLOG_NONE. Then call backlog_fill_take if
 * the item was written to the packet, and backlog_fill_skip if not. A skipped entry is offered again only after
 * backlog_fill_rewind. */
uint32_t backlog_fill_next(struct backlog_fill *fill, size_t space);
void backlog_fill_take(struct backlog_fill *fill);
void backlog_fill_skip(struct backlog_fill *fill);

/* Restarts at the first candidate. Entries that were already taken are not offered again. */
void backlog_fill_rewind(struct backlog_fill *fill);

/* Counts one transmission for each taken entry. Each call drops one entry that has no transmissions left, and returns
 * its item so that the owner can free it. Call it until it returns BACKLOG_NONE. */
uint32_t backlog_fill_commit(struct backlog_fill *fill);

#endif
