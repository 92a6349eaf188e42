/* The backlog is a transmit queue. Each entry stands for an *item*, the owner's number for an update or broadcast, and
 * is sent a given number of times.
 *
 * The *rank* of an entry combines its priority, transmissions left and size, and lower ranks are sent first. A *level*
 * is one pair of priority and transmissions left. Entries of equal rank share a *bucket*, with which they form a
 * circular doubly linked list. A *link* in that list is the number of an entry, or that of the bucket with the bit
 * BACKLOG_BUCKET.
 *
 * The buckets form a list in the order of their ranks. Updates have only a few sizes, so their list is short.
 * Broadcasts can need thousands of buckets. A search therefore starts at the *finger*, where the previous search ended:
 * the entries of one packet have similar ranks, so the long way is walked once per packet, and not once per entry.
 *
 * A *fill* is an iterator that chooses the entries for one packet. An entry that is written to the packet is *taken*,
 * and waits in a list of the fill. Consecutive taken entries, a *run*, move there together. At the end, the fill
 * *commits*: each taken entry loses one transmission. */
#include "engine/backlog.h"

#include "base/inline.h"
#include "base/panic.h"
#include "base/prefetch.h"

struct bucket {
    struct list_link by_rank; /* its `next` also links the free buckets */
    uint32_t rank;            /* lower ranks are sent first: see rank_of */
    uint32_t first, last;     /* its entries; in an empty bucket, both link to the bucket itself */
    uint32_t taken_last;      /* the last of its entries that a fill has taken but not yet committed, or BACKLOG_NONE */
};

enum { TRANSMISSIONS_MAX = 255, PRIORITY_MAX = BACKLOG_PRIORITIES - 1, SIZE_MAX_16 = 65535, ENTRIES_MAX = INT32_MAX };

/* Adaptation raises max_transmissions in the middle of a call, which can then no longer fail for lack of memory. So
 * there are always buckets for the most that it can choose: config_transmissions_for(UINT32_MAX). */
enum { LEVELS_MIN = 38 };

#define RANK_PER_TRANSMISSION ((uint32_t)1 << 16) /* one transmission fewer raises the rank by this much */

/* Packs the sort key into one number: priority in bits 24 and up, transmissions in bits 16 to 23, size in bits 0 to 15.
 * Each field is inverted, so that a larger value gives a lower rank and is sent earlier. */
static uint32_t rank_of(unsigned priority, unsigned transmissions, size_t size) {
    return (uint32_t)(PRIORITY_MAX - priority) << 24 | (uint32_t)(TRANSMISSIONS_MAX - transmissions) << 16 |
           (uint32_t)(SIZE_MAX_16 - size);
}

static uint32_t rank_size(uint32_t rank) {
    return SIZE_MAX_16 - (rank & 0xffff);
}

static unsigned rank_transmissions(uint32_t rank) {
    return TRANSMISSIONS_MAX - (rank >> 16 & 0xff);
}

static bool rank_is_last_transmission(uint32_t rank) {
    return rank_transmissions(rank) == 1;
}

static struct bucket *bucket_at(const struct backlog *backlog, uint32_t link) {
    return (struct bucket *)pages_at_sized(&backlog->buckets, link & ~BACKLOG_BUCKET, sizeof(struct bucket));
}

static struct bucket *as_bucket(const struct list_link *by_rank) {
    return CONTAINER_OF(by_rank, struct bucket, by_rank);
}

static uint32_t smaller(uint32_t a, uint32_t b) {
    return a < b ? a : b;
}

/* Returns the maximum number of buckets: there cannot be more buckets than entries, nor more than distinct ranks. */
static uint32_t buckets_needed(uint32_t entries, uint32_t sizes, uint32_t levels) {
    uint64_t ranks = (uint64_t)sizes * levels;
    return ranks < entries ? (uint32_t)ranks : entries;
}

/* Initialises an empty backlog for at most `limit` entries, which can have `size_count` different sizes. This only sets
 * the limits of the two arrays, and allocates nothing. */
OUTLINE void backlog_init(struct backlog *backlog, const struct selkie_allocator *allocator, uint32_t limit,
                          uint32_t size_count) {
    uint32_t levels_max = TRANSMISSIONS_MAX * BACKLOG_PRIORITIES;
    limit = smaller(limit, ENTRIES_MAX);
    pages_init_raw(&backlog->entries, allocator, sizeof(struct backlog_entry), limit);
    pages_init_raw(&backlog->buckets, allocator, sizeof(struct bucket), buckets_needed(limit, size_count, levels_max));
    backlog->count = 0;
    backlog->free_entry = BACKLOG_NONE;
    backlog->used_entries = 0;
    backlog->free_bucket = NULL;
    backlog->used_buckets = 0;
    backlog->by_rank.first = backlog->by_rank.last = NULL;
    backlog->finger = NULL;
    backlog->size_count = size_count;
    backlog->reserved_levels = LEVELS_MIN;
}

void backlog_free(struct backlog *backlog) {
    backlog->count = 0;
    pages_free(&backlog->buckets);
    pages_free(&backlog->entries);
}

uint64_t backlog_bytes(uint32_t limit, uint32_t sizes) {
    uint32_t levels_max = TRANSMISSIONS_MAX * BACKLOG_PRIORITIES;
    return pages_bytes(sizeof(struct backlog_entry), limit) +
           pages_bytes(sizeof(struct bucket), buckets_needed(limit, sizes, levels_max));
}

/* Reserves memory for `more` additional entries, and for the buckets that all entries can need on this many levels.
 * Returns false if there is no memory, or if the limit would be exceeded. The buckets grow first, so that a failure
 * halfway never leaves more entries than the buckets can serve. */
bool backlog_grow(struct backlog *backlog, uint32_t more, uint32_t levels) {
    if (more > backlog->entries.limit - backlog->count) {
        return false;
    }
    levels = levels > backlog->reserved_levels ? levels : backlog->reserved_levels;
    uint32_t entry_capacity = pages_rounded(&backlog->entries, backlog->count + more);
    if (entry_capacity < backlog->entries.capacity) {
        entry_capacity = backlog->entries.capacity; /* backlog_has_capacity allows pushes up to that capacity */
    }
    if (!pages_reserve(&backlog->buckets, buckets_needed(entry_capacity, backlog->size_count, levels)) ||
        !pages_reserve(&backlog->entries, entry_capacity)) {
        return false;
    }
    backlog->reserved_levels = levels;
    return true;
}

bool backlog_reserve_all(struct backlog *backlog) {
    return pages_reserve(&backlog->entries, backlog->entries.limit) &&
           pages_reserve(&backlog->buckets, backlog->buckets.limit);
}

/* ---- buckets ---- */

static bool is_entry(uint32_t link) {
    return (link & BACKLOG_BUCKET) == 0;
}

/* next_of and previous_of return the address of a link field in the circular list. `link` may refer to an entry or to
 * the bucket, whose `first` and `last` play the roles of `next` and `previous`. */
static uint32_t *next_of(const struct backlog *backlog, uint32_t link) {
    return is_entry(link) ? &backlog_entry_at(backlog, link)->next : &bucket_at(backlog, link)->first;
}

static uint32_t *previous_of(const struct backlog *backlog, uint32_t link) {
    return is_entry(link) ? &backlog_entry_at(backlog, link)->previous : &bucket_at(backlog, link)->last;
}

static bool bucket_has_entries(const struct bucket *bucket) {
    return is_entry(bucket->first);
}

/* Returns an empty bucket, which is not yet in the list. Memory must have been reserved. */
static struct bucket *bucket_new(struct backlog *backlog) {
    struct bucket *bucket = as_bucket(backlog->free_bucket);
    if (bucket) {
        backlog->free_bucket = bucket->by_rank.next;
        return bucket;
    }
    SELKIE_ASSERT(backlog->used_buckets < backlog->buckets.capacity);
    uint32_t link = backlog->used_buckets++ | BACKLOG_BUCKET;
    bucket = bucket_at(backlog, link);
    bucket->first = bucket->last = link;
    bucket->taken_last = BACKLOG_NONE;
    return bucket;
}

/* Returns the last bucket whose rank is at most `rank`, or NULL. */
static struct list_link *search_from_finger(const struct backlog *backlog, uint32_t rank) {
    struct list_link *at = backlog->finger;
    while (at && at->next && as_bucket(at)->rank < rank) {
        at = at->next;
    }
    while (at && as_bucket(at)->rank > rank) {
        at = at->previous;
    }
    return at;
}

/* Returns the bucket with this rank, and creates it if it does not exist. */
static struct bucket *bucket_for(struct backlog *backlog, uint32_t rank) {
    struct list_link *found = search_from_finger(backlog, rank);
    struct bucket *bucket = as_bucket(found);
    if (!bucket || bucket->rank != rank) {
        bucket = bucket_new(backlog);
        bucket->rank = rank;
        list_insert_after(&backlog->by_rank, found, &bucket->by_rank);
    }
    backlog->finger = &bucket->by_rank;
    return bucket;
}

static void bucket_release_if_empty(struct backlog *backlog, struct bucket *bucket) {
    struct list_link *at = &bucket->by_rank;
    if (bucket_has_entries(bucket)) {
        return;
    }
    if (backlog->finger == at) {
        backlog->finger = at->previous ? at->previous : at->next;
    }
    list_connect(&backlog->by_rank, at->previous, at->next);
    at->next = backlog->free_bucket;
    backlog->free_bucket = at;
}

/* Appends the linked entries from `first` to `last` to the bucket with this rank. */
static void bucket_append(struct backlog *backlog, uint32_t rank, uint32_t first, uint32_t last) {
    struct bucket *bucket = bucket_for(backlog, rank);
    uint32_t *end = next_of(backlog, bucket->last); /* it links to the bucket */
    backlog_entry_at(backlog, first)->previous = bucket->last;
    backlog_entry_at(backlog, last)->next = *end;
    *end = first;
    bucket->last = last;
}

/* Unlinks the entries from `first` to `last` from their bucket. Returns the link that followed them. */
static uint32_t bucket_unlink(struct backlog *backlog, uint32_t first, uint32_t last) {
    uint32_t before = backlog_entry_at(backlog, first)->previous, after = backlog_entry_at(backlog, last)->next;
    *next_of(backlog, before) = after;
    *previous_of(backlog, after) = before;
    return after;
}

/* ---- entries ---- */

static void entry_release(struct backlog *backlog, uint32_t number) {
    backlog_entry_at(backlog, number)->next = backlog->free_entry;
    backlog->free_entry = number;
    backlog->count--;
}

/* Adds an entry for `item` at the end of the bucket of its rank, and returns the entry's number. Reuses a free entry if
 * there is one. Memory must have been reserved. */
uint32_t backlog_push(struct backlog *backlog, uint32_t item, unsigned priority, unsigned transmissions, size_t size) {
    uint32_t number = backlog->free_entry;
    if (number != BACKLOG_NONE) {
        backlog->free_entry = backlog_entry_at(backlog, number)->next;
    } else {
        SELKIE_ASSERT(backlog->used_entries < backlog->entries.capacity);
        number = backlog->used_entries++;
    }
    backlog_entry_at(backlog, number)->item = item;
    bucket_append(backlog, rank_of(priority, transmissions, size), number, number);
    backlog->count++;
    return number;
}

static void unlink_entry(struct backlog *backlog, uint32_t entry) {
    uint32_t after = bucket_unlink(backlog, entry, entry);
    if (!is_entry(after)) { /* the entry was the last in its bucket, which may now be empty */
        bucket_release_if_empty(backlog, bucket_at(backlog, after));
    }
}

FLATTEN void backlog_renew(struct backlog *backlog, uint32_t entry, unsigned priority, unsigned transmissions,
                           size_t size) {
    unlink_entry(backlog, entry);
    bucket_append(backlog, rank_of(priority, transmissions, size), entry, entry);
}

void backlog_remove(struct backlog *backlog, uint32_t entry) {
    unlink_entry(backlog, entry);
    entry_release(backlog, entry);
}

void backlog_prefetch_neighbours(const struct backlog *backlog, uint32_t entry) {
    prefetch(previous_of(backlog, backlog_entry_at(backlog, entry)->next));
    prefetch(next_of(backlog, backlog_entry_at(backlog, entry)->previous));
}

size_t backlog_first_size(const struct backlog *backlog) {
    return backlog->count == 0 ? 0 : rank_size(as_bucket(backlog->by_rank.first)->rank);
}

/* Returns the highest number of transmissions that any entry has left. */
static unsigned highest_transmissions(const struct backlog *backlog) {
    unsigned maximum = 0;
    LIST_EACH (bucket, &backlog->by_rank, struct bucket, by_rank) {
        if (rank_transmissions(bucket->rank) > maximum) {
            maximum = rank_transmissions(bucket->rank);
        }
    }
    return maximum;
}

/* Gives every entry `by` more transmissions, or fewer if an entry would exceed TRANSMISSIONS_MAX. Returns false, and
 * changes nothing, if there is no memory. All ranks change by the same amount, so the list stays ordered. */
bool backlog_add_transmissions(struct backlog *backlog, unsigned by, unsigned priorities) {
    unsigned highest = highest_transmissions(backlog);
    by = by < TRANSMISSIONS_MAX - highest ? by : TRANSMISSIONS_MAX - highest;
    /* As they are sent, the entries will spread over more levels, and so need more buckets. */
    uint32_t levels = (highest + by) * priorities;
    levels = levels > backlog->reserved_levels ? levels : backlog->reserved_levels;
    uint32_t buckets = buckets_needed(backlog->entries.capacity, backlog->size_count, levels);
    buckets = buckets < backlog->buckets.limit ? buckets : backlog->buckets.limit;
    if (!pages_reserve(&backlog->buckets, buckets)) {
        return false;
    }
    backlog->reserved_levels = levels;
    LIST_EACH (bucket, &backlog->by_rank, struct bucket, by_rank) {
        bucket->rank -= by * RANK_PER_TRANSMISSION;
    }
    return true;
}

/* ---- filling a packet ----
 *
 * Taken entries leave their bucket in runs, because moving a run costs no more than moving one entry. For example, if
 * the first two entries are taken and the third is skipped, the first two form a run. When the run ends, both move to
 * the fill's list of taken entries.
 *
 * In that list, the entries from one bucket form a *group*. The first entry of a group links back to the bucket, and
 * the bucket knows the last:
 *
 *     fill.taken_first --> entry <-> entry --> entry <-> entry <-> entry --> BACKLOG_NONE
 *                   previous |         ^         |                   ^
 *                            +- bucket +         +----- bucket ------+ taken_last
 *
 * The two OUTLINE functions run only once for many entries. Keeping them out of the loop over the entries saves a
 * quarter of the time that a full packet takes. */

/* Returns a fill that stands before the first bucket, and has taken nothing. */
struct backlog_fill backlog_fill_begin(struct backlog *backlog) {
    struct backlog_fill fill;
    fill.backlog = backlog;
    fill.bucket = NULL;
    fill.entry_size = 0;
    fill.entry = BACKLOG_NONE;
    fill.run_first = fill.run_last = BACKLOG_NONE;
    fill.taken_first = fill.taken_last = BACKLOG_NONE;
    return fill;
}

/* Ends the current run: moves its entries from their bucket to the end of that bucket's group. The first run of a
 * bucket begins a new group, behind all others. */
static void end_run(struct backlog_fill *fill) {
    struct backlog *backlog = fill->backlog;
    struct bucket *bucket = as_bucket(fill->bucket);
    uint32_t first = fill->run_first, last = fill->run_last;
    bool begins_group = bucket->taken_last == BACKLOG_NONE;
    uint32_t before = begins_group ? fill->taken_last : bucket->taken_last;
    uint32_t *place = before == BACKLOG_NONE ? &fill->taken_first : &backlog_entry_at(backlog, before)->next;
    uint32_t bucket_link = backlog_entry_at(backlog, bucket->last)->next;
    bucket_unlink(backlog, first, last);
    backlog_entry_at(backlog, first)->previous = begins_group ? bucket_link : before;
    backlog_entry_at(backlog, last)->next = *place;
    *place = first;
    if (before == fill->taken_last) {
        fill->taken_last = last;
    }
    bucket->taken_last = last;
    fill->run_first = BACKLOG_NONE;
}

static void end_run_if_any(struct backlog_fill *fill) {
    if (fill->run_first != BACKLOG_NONE) {
        end_run(fill);
    }
}

void backlog_fill_rewind(struct backlog_fill *fill) {
    end_run_if_any(fill);
    fill->bucket = NULL;
    fill->entry = BACKLOG_NONE;
}

/* Advances to the next bucket whose entries fit into `space` bytes. Returns false if there is none. A bucket whose
 * entries were all taken is still in the list, and is skipped. */
static OUTLINE FLATTEN bool fill_next_bucket(struct backlog_fill *fill, size_t space) {
    end_run_if_any(fill);
    for (struct list_link *at = fill->bucket ? fill->bucket->next : fill->backlog->by_rank.first; at; at = at->next) {
        const struct bucket *bucket = as_bucket(at);
        if (rank_size(bucket->rank) <= space && bucket_has_entries(bucket)) {
            fill->bucket = at;
            fill->entry_size = rank_size(bucket->rank);
            fill->entry = bucket->first;
            return true;
        }
    }
    return false;
}

uint32_t backlog_fill_next(struct backlog_fill *fill, size_t space) {
    bool current_fits = is_entry(fill->entry) && fill->entry_size <= space;
    if (!current_fits && !fill_next_bucket(fill, space)) {
        return BACKLOG_NONE;
    }
    return backlog_entry_at(fill->backlog, fill->entry)->item;
}

void backlog_fill_take(struct backlog_fill *fill) {
    if (fill->run_first == BACKLOG_NONE) {
        fill->run_first = fill->entry;
    }
    fill->run_last = fill->entry;
    fill->entry = backlog_entry_at(fill->backlog, fill->entry)->next;
}

OUTLINE void backlog_fill_skip(struct backlog_fill *fill) {
    uint32_t next = backlog_entry_at(fill->backlog, fill->entry)->next;
    end_run_if_any(fill);
    fill->entry = next;
}

/* Commits the first group, which is from this bucket. Its entries all have one transmission fewer now, so they move to
 * the bucket of that rank together. */
static void commit_group(struct backlog_fill *fill, struct bucket *bucket) {
    struct backlog *backlog = fill->backlog;
    uint32_t first = fill->taken_first, last = bucket->taken_last;
    uint32_t new_rank = bucket->rank + RANK_PER_TRANSMISSION, finger_rank = as_bucket(backlog->finger)->rank;
    if (finger_rank < bucket->rank || finger_rank > new_rank) {
        backlog->finger = &bucket->by_rank; /* the new rank is at most one level away from here */
    }
    fill->taken_first = backlog_entry_at(backlog, last)->next;
    bucket->taken_last = BACKLOG_NONE;
    bucket_release_if_empty(backlog, bucket);
    bucket_append(backlog, new_rank, first, last);
}

/* Drops the first taken entry, which is from this bucket, because that was its last transmission. Returns its item,
 * which the owner has to free. */
static uint32_t commit_last_transmission(struct backlog_fill *fill, struct bucket *bucket) {
    struct backlog *backlog = fill->backlog;
    uint32_t number = fill->taken_first;
    const struct backlog_entry *entry = backlog_entry_at(backlog, number);
    fill->taken_first = entry->next;
    if (number == bucket->taken_last) {
        bucket->taken_last = BACKLOG_NONE;
        bucket_release_if_empty(backlog, bucket);
    } else {
        backlog_entry_at(backlog, entry->next)->previous = entry->previous; /* that entry now begins the group */
    }
    entry_release(backlog, number);
    return entry->item; /* releasing an entry overwrites only its `next` */
}

/* Counts one transmission for the taken entries, group by group. Stops at an entry that has none left, drops it, and
 * returns its item for the owner to free. The owner calls this until it returns BACKLOG_NONE. */
FLATTEN uint32_t backlog_fill_commit(struct backlog_fill *fill) {
    end_run_if_any(fill);
    while (fill->taken_first != BACKLOG_NONE) {
        struct bucket *bucket = bucket_at(fill->backlog, backlog_entry_at(fill->backlog, fill->taken_first)->previous);
        if (rank_is_last_transmission(bucket->rank)) {
            return commit_last_transmission(fill, bucket);
        }
        commit_group(fill, bucket);
    }
    return BACKLOG_NONE;
}
