/* The backlog is a transmit queue: each entry is sent a given number of times, and is then dropped. The engine has one
 * backlog for updates and one for broadcasts.
 *
 * Entries are sent in order of priority, then of most transmissions left, then of largest size. Entries that do not fit
 * into the packet are skipped (P13.4, P13.5, P14.9). Costs grow with the number of different ranks, not of entries.
 *
 * The owner stores the entries, so a backlog needs no memory and cannot fail. */
#ifndef SELKIE_ENGINE_BACKLOG_H
#define SELKIE_ENGINE_BACKLOG_H

#include "base/pages.h"

#define BACKLOG_NONE UINT32_MAX
#define BACKLOG_EXTRA ((uint32_t)1 << 31) /* the item that stands for the first element of `extra_items` */

enum { BACKLOG_NOT_QUEUED = 0 }; /* the rank of an entry that is not in the backlog, such as a zeroed one */

/* The links are items. Each member has an entry, so pointers would raise selkie_memory_size, which must not grow. */
struct backlog_entry {
    uint32_t next, previous;
    uint32_t other_end; /* at each end of a group, its other end */
    uint32_t rank;      /* in a group, only the two ends have its current rank */
};

struct backlog {
    const struct pages *items, *extra_items;
    struct backlog_entry end; /* closes the circle, as a group with the highest rank */
    uint32_t finger;          /* the first item of the group at which the next search starts */
    uint32_t count;           /* the number of queued items */
    uint32_t min_size;        /* no queued item is smaller, so a full packet ends the search */
};

/* An item is an index into `items`, or BACKLOG_EXTRA plus an index into `extra_items`, which may be NULL. Each element
 * of the two arrays begins with a struct backlog_entry. */
void backlog_init(struct backlog *backlog, const struct pages *items, const struct pages *extra_items);

/* The entry must be zeroed, or have been pushed before. */
static inline bool backlog_is_queued(const struct backlog_entry *entry) {
    return entry->rank != BACKLOG_NOT_QUEUED;
}

/* Adds an item that is not queued, with a priority of 0 to 3, 1 to 255 transmissions and a size of up to 65,535. */
void backlog_push(struct backlog *backlog, uint32_t item, unsigned priority, unsigned transmissions, size_t size);
void backlog_remove(struct backlog *backlog, uint32_t item);

/* Returns the size of the entry that is sent first, or 0 if the backlog is empty. */
size_t backlog_first_size(struct backlog *backlog);

/* Gives every entry `by` more transmissions. `by` is reduced if an entry would exceed 255. */
void backlog_add_transmissions(struct backlog *backlog, unsigned by);

/* For a backlog with one priority that is sent as a whole, which needs no fill. backlog_after returns the next item,
 * from and up to BACKLOG_NONE. backlog_count_all counts a transmission for each item, and drops those that have none
 * left, without telling the owner. */
uint32_t backlog_after(struct backlog *backlog, uint32_t item);
void backlog_count_all(struct backlog *backlog);

/* An iterator that chooses the entries for one packet. A candidate is an entry that it offers. Get each candidate with
 * backlog_fill_next, and either take it or skip it. Then call backlog_fill_commit to count the transmissions. The
 * backlog must not be changed in any other way meanwhile. */
struct backlog_fill {
    struct backlog *backlog;
    uint32_t item, rank;          /* the next candidate */
    uint32_t next_group;          /* the first item after the candidate's group */
    uint32_t run_first, run_last; /* taken, but still in the list. There are none if `run_first` is the candidate */
    uint32_t taken;               /* the first item of the earlier runs, which `next` links */
    uint32_t *taken_end; /* the link that ends that list. It can point to `taken`, so a fill must not be copied */
};

void backlog_fill_begin(struct backlog_fill *fill, struct backlog *backlog);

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
