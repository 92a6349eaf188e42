/* The backlog is a transmit queue. Each entry stands for an *item*, the owner's number for an update or broadcast, and
 * is sent a given number of times.
 *
 * The *rank* of an entry combines its priority, transmissions left and size, and lower ranks are sent first. A *level*
 * is one pair of priority and transmissions left. Entries of equal rank share a *bucket*, with which they form a
 * circular doubly linked list. A *link* in that list is the number of an entry, or that of the bucket with the bit
 * BACKLOG_BUCKET.
 *
 * The buckets form a treap (Seidel, Aragon 1996): a search tree by rank, which stays balanced because it is also a heap
 * by random weight. Each node also stores the smallest size in its subtree, so a search for the first entry that fits
 * skips whole subtrees.
 *
 * A *fill* is an iterator that chooses the entries for one packet. An entry that is written to the packet is *taken*,
 * and waits in a separate list of its bucket. Consecutive taken entries, a *run*, move there together. At the end, the
 * fill *commits*: each taken entry loses one transmission. */
#include "engine/backlog.h"

#include "base/inline.h"
#include "base/panic.h"
#include "base/prefetch.h"

struct bucket {
    uint32_t rank;                    /* lower ranks are sent first: see rank_of */
    uint32_t left, right;             /* its children in the treap; `left` also links the free list */
    uint16_t weight;                  /* the random heap priority of the treap; no child has a larger one */
    uint16_t smallest_size;           /* the smallest entry size in this subtree */
    uint32_t first, last;             /* its entries; in an empty bucket, both link to the bucket itself */
    uint32_t taken_first, taken_last; /* entries that a fill has taken but not yet committed, or BACKLOG_NONE */
    uint32_t next_to_commit;          /* the next bucket from which the same fill took entries */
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

static struct bucket *bucket_at(const struct backlog *backlog, uint32_t number) {
    return (struct bucket *)pages_at_sized(&backlog->buckets, number, sizeof(struct bucket));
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
OUTLINE void backlog_init(struct backlog *backlog, const struct selkie_allocator *allocator, struct random *random,
                          uint32_t limit, uint32_t size_count) {
    uint32_t levels_max = TRANSMISSIONS_MAX * BACKLOG_PRIORITIES;
    limit = smaller(limit, ENTRIES_MAX);
    pages_init_raw(&backlog->entries, allocator, sizeof(struct backlog_entry), limit);
    pages_init_raw(&backlog->buckets, allocator, sizeof(struct bucket), buckets_needed(limit, size_count, levels_max));
    backlog->random = random;
    backlog->count = 0;
    backlog->free_entry = BACKLOG_NONE;
    backlog->used_entries = 0;
    backlog->free_bucket = BACKLOG_NONE;
    backlog->used_buckets = 0;
    backlog->root = BACKLOG_NONE;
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

/* ---- the treap of buckets ---- */

static uint32_t smallest_of(const struct backlog *backlog, uint32_t node) {
    return node == BACKLOG_NONE ? UINT32_MAX : bucket_at(backlog, node)->smallest_size;
}

static void update_smallest(struct backlog *backlog, struct bucket *bucket) {
    uint32_t below = smaller(smallest_of(backlog, bucket->left), smallest_of(backlog, bucket->right));
    bucket->smallest_size = (uint16_t)smaller(rank_size(bucket->rank), below);
}

/* Splits the treap with the root `node` into two, and stores their roots: *before has the ranks below `rank`, and
 * *after has the rest. */
static void treap_split(struct backlog *backlog, uint32_t node, uint32_t rank, uint32_t *before, uint32_t *after) {
    if (node == BACKLOG_NONE) {
        *before = *after = BACKLOG_NONE;
        return;
    }
    struct bucket *bucket = bucket_at(backlog, node);
    if (bucket->rank < rank) {
        treap_split(backlog, bucket->right, rank, &bucket->right, after);
        *before = node;
    } else {
        treap_split(backlog, bucket->left, rank, before, &bucket->left);
        *after = node;
    }
    update_smallest(backlog, bucket);
}

/* Joins two treaps, and returns the new root: of the two roots, the one with the larger weight. Every rank in `before`
 * must be lower than every rank in `after`. */
static uint32_t treap_join(struct backlog *backlog, uint32_t before, uint32_t after) {
    if (before == BACKLOG_NONE || after == BACKLOG_NONE) {
        return before == BACKLOG_NONE ? after : before;
    }
    struct bucket *first = bucket_at(backlog, before), *second = bucket_at(backlog, after);
    if (first->weight >= second->weight) {
        first->right = treap_join(backlog, first->right, after);
        update_smallest(backlog, first);
        return before;
    }
    second->left = treap_join(backlog, before, second->left);
    update_smallest(backlog, second);
    return after;
}

static uint32_t treap_find(const struct backlog *backlog, uint32_t rank) {
    uint32_t node = backlog->root;
    while (node != BACKLOG_NONE && bucket_at(backlog, node)->rank != rank) {
        const struct bucket *bucket = bucket_at(backlog, node);
        node = rank < bucket->rank ? bucket->left : bucket->right;
    }
    return node;
}

static void treap_remove(struct backlog *backlog, uint32_t rank) {
    uint32_t before, rest, found, after;
    treap_split(backlog, backlog->root, rank, &before, &rest);
    treap_split(backlog, rest, rank + 1, &found, &after);
    backlog->root = treap_join(backlog, before, after);
}

/* Returns the lowest-ranked bucket in the subtree `node` whose rank is at least `min_rank` and whose entries fit into
 * `space` bytes, or BACKLOG_NONE. */
static uint32_t treap_first_fitting(const struct backlog *backlog, uint32_t node, uint32_t min_rank, size_t space) {
    if (node == BACKLOG_NONE || bucket_at(backlog, node)->smallest_size > space) {
        return BACKLOG_NONE;
    }
    const struct bucket *bucket = bucket_at(backlog, node);
    if (bucket->rank < min_rank) {
        return treap_first_fitting(backlog, bucket->right, min_rank, space);
    }
    uint32_t found = treap_first_fitting(backlog, bucket->left, min_rank, space);
    if (found != BACKLOG_NONE) {
        return found;
    }
    return rank_size(bucket->rank) <= space ? node : treap_first_fitting(backlog, bucket->right, min_rank, space);
}

/* ---- buckets ---- */

static bool is_entry(uint32_t link) {
    return (link & BACKLOG_BUCKET) == 0;
}

/* next_of and previous_of return the address of a link field in the circular list. `link` may refer to an entry or to
 * the bucket, whose `first` and `last` play the roles of `next` and `previous`. */
static uint32_t *next_of(const struct backlog *backlog, uint32_t link) {
    return is_entry(link) ? &backlog_entry_at(backlog, link)->next : &bucket_at(backlog, link & ~BACKLOG_BUCKET)->first;
}

static uint32_t *previous_of(const struct backlog *backlog, uint32_t link) {
    return is_entry(link) ? &backlog_entry_at(backlog, link)->previous
                          : &bucket_at(backlog, link & ~BACKLOG_BUCKET)->last;
}

static bool bucket_has_entries(const struct bucket *bucket) {
    return is_entry(bucket->first);
}

/* Returns an empty bucket of this rank, which is not yet in the treap. Reuses a free bucket if there is one. Memory
 * must have been reserved. */
static uint32_t bucket_new(struct backlog *backlog, uint32_t rank) {
    uint32_t number = backlog->free_bucket;
    if (number != BACKLOG_NONE) {
        backlog->free_bucket = bucket_at(backlog, number)->left; /* `left` links the free buckets */
    } else {
        SELKIE_ASSERT(backlog->used_buckets < backlog->buckets.capacity);
        number = backlog->used_buckets++;
    }
    struct bucket *bucket = bucket_at(backlog, number);
    bucket->rank = rank;
    bucket->left = bucket->right = BACKLOG_NONE;
    bucket->weight = (uint16_t)(random_next(backlog->random) >> 16); /* the upper 16 of 32 random bits */
    bucket->smallest_size = (uint16_t)rank_size(rank);
    bucket->first = bucket->last = number | BACKLOG_BUCKET; /* an empty circular list links to itself */
    bucket->taken_first = bucket->taken_last = bucket->next_to_commit = BACKLOG_NONE;
    return number;
}

/* Returns the bucket with this rank. Creates it and inserts it into the treap if it does not exist. */
static uint32_t bucket_for(struct backlog *backlog, uint32_t rank) {
    uint32_t number = treap_find(backlog, rank);
    if (number != BACKLOG_NONE) {
        return number;
    }
    number = bucket_new(backlog, rank);
    uint32_t before, after;
    treap_split(backlog, backlog->root, rank, &before, &after);
    backlog->root = treap_join(backlog, treap_join(backlog, before, number), after);
    return number;
}

/* Frees a bucket unless it has entries, including entries that a fill has taken but not yet committed. */
static void bucket_release_if_empty(struct backlog *backlog, uint32_t number) {
    struct bucket *bucket = bucket_at(backlog, number);
    if (bucket_has_entries(bucket) || bucket->taken_first != BACKLOG_NONE) {
        return;
    }
    treap_remove(backlog, bucket->rank);
    bucket->left = backlog->free_bucket; /* `left` links the free buckets */
    backlog->free_bucket = number;
}

/* Appends the linked entries from `first` to `last` to a bucket. */
static void bucket_append(struct backlog *backlog, uint32_t number, uint32_t first, uint32_t last) {
    struct bucket *bucket = bucket_at(backlog, number);
    backlog_entry_at(backlog, first)->previous = bucket->last;
    backlog_entry_at(backlog, last)->next = number | BACKLOG_BUCKET;
    *next_of(backlog, bucket->last) = first;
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
    uint32_t bucket = bucket_for(backlog, rank_of(priority, transmissions, size));
    bucket_append(backlog, bucket, number, number); /* the new entry is both the first and the last to append */
    backlog->count++;
    return number;
}

static void unlink_entry(struct backlog *backlog, uint32_t entry) {
    uint32_t after = bucket_unlink(backlog, entry, entry);
    if (!is_entry(after)) { /* the entry was the last in its bucket, which may now be empty */
        bucket_release_if_empty(backlog, after & ~BACKLOG_BUCKET);
    }
}

void backlog_renew(struct backlog *backlog, uint32_t entry, unsigned priority, unsigned transmissions, size_t size) {
    unlink_entry(backlog, entry);
    bucket_append(backlog, bucket_for(backlog, rank_of(priority, transmissions, size)), entry, entry);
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
    uint32_t node = backlog->root;
    while (node != BACKLOG_NONE && bucket_at(backlog, node)->left != BACKLOG_NONE) {
        node = bucket_at(backlog, node)->left;
    }
    return node == BACKLOG_NONE ? 0 : rank_size(bucket_at(backlog, node)->rank);
}

/* Returns the highest number of transmissions that any entry has left. The loop also visits free buckets, which have no
 * entries. */
static unsigned highest_transmissions(const struct backlog *backlog) {
    unsigned maximum = 0;
    for (uint32_t number = 0; number < backlog->used_buckets; number++) {
        const struct bucket *bucket = bucket_at(backlog, number);
        unsigned transmissions = rank_transmissions(bucket->rank);
        if (bucket_has_entries(bucket) && transmissions > maximum) {
            maximum = transmissions;
        }
    }
    return maximum;
}

/* Gives every entry `by` more transmissions, or fewer if an entry would exceed TRANSMISSIONS_MAX. Returns false, and
 * changes nothing, if there is no memory. All ranks change by the same amount, so the treap stays ordered. */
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
    for (uint32_t number = 0; number < backlog->used_buckets; number++) {
        struct bucket *bucket = bucket_at(backlog, number);
        if (bucket_has_entries(bucket)) {
            bucket->rank -= by * RANK_PER_TRANSMISSION;
        }
    }
    return true;
}

/* ---- filling a packet ----
 *
 * Taken entries leave their bucket in runs, because moving a run costs no more than moving one entry. For example, if
 * the first two entries are taken and the third is skipped, the first two form a run. When the run ends, both move to
 * the bucket's list of taken entries.
 *
 * The two OUTLINE functions run only once for many entries. Keeping them out of the loop over the entries saves a
 * quarter of the time that a full packet takes. */

/* Returns a fill that stands before the first bucket, and has taken nothing. */
struct backlog_fill backlog_fill_begin(struct backlog *backlog) {
    struct backlog_fill fill;
    fill.backlog = backlog;
    fill.bucket = BACKLOG_NONE;
    fill.entry_size = 0;
    fill.entry = BACKLOG_NONE;
    fill.run_first = fill.run_last = BACKLOG_NONE;
    fill.commit_first = fill.commit_last = BACKLOG_NONE;
    return fill;
}

/* Appends a bucket to the fill's list of buckets to commit. Called when the first run is taken from that bucket. */
static void add_to_commit_list(struct backlog_fill *fill, uint32_t number) {
    if (fill->commit_first == BACKLOG_NONE) {
        fill->commit_first = number;
    } else {
        bucket_at(fill->backlog, fill->commit_last)->next_to_commit = number;
    }
    fill->commit_last = number;
}

/* Ends the current run: moves its entries from the bucket's circular list to the end of its list of taken entries. The
 * first run of a bucket also puts the bucket on the fill's list of buckets to commit. */
static OUTLINE void end_run(struct backlog_fill *fill) {
    struct backlog *backlog = fill->backlog;
    struct bucket *bucket = bucket_at(backlog, fill->bucket);
    bucket_unlink(backlog, fill->run_first, fill->run_last);
    if (bucket->taken_first == BACKLOG_NONE) {
        bucket->taken_first = fill->run_first;
        add_to_commit_list(fill, fill->bucket);
    } else {
        backlog_entry_at(backlog, bucket->taken_last)->next = fill->run_first;
        backlog_entry_at(backlog, fill->run_first)->previous = bucket->taken_last;
    }
    bucket->taken_last = fill->run_last;
    fill->run_first = BACKLOG_NONE;
}

static void end_run_if_any(struct backlog_fill *fill) {
    if (fill->run_first != BACKLOG_NONE) {
        end_run(fill);
    }
}

void backlog_fill_rewind(struct backlog_fill *fill) {
    end_run_if_any(fill);
    fill->bucket = BACKLOG_NONE;
    fill->entry = BACKLOG_NONE;
}

/* Advances to the next bucket whose entries fit into `space` bytes. Returns false if there is none. A bucket whose
 * entries were all taken is still in the treap, and is skipped. */
static OUTLINE bool fill_next_bucket(struct backlog_fill *fill, size_t space) {
    struct backlog *backlog = fill->backlog;
    end_run_if_any(fill);
    do {
        uint32_t min_rank = fill->bucket == BACKLOG_NONE ? 0 : bucket_at(backlog, fill->bucket)->rank + 1;
        uint32_t number = treap_first_fitting(backlog, backlog->root, min_rank, space);
        if (number == BACKLOG_NONE) {
            return false;
        }
        fill->bucket = number;
        fill->entry_size = rank_size(bucket_at(backlog, number)->rank);
        fill->entry = bucket_at(backlog, number)->first;
    } while (!is_entry(fill->entry)); /* `first` of an empty bucket links to the bucket itself */
    return true;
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

void backlog_fill_skip(struct backlog_fill *fill) {
    uint32_t next = backlog_entry_at(fill->backlog, fill->entry)->next;
    end_run_if_any(fill);
    fill->entry = next;
}

/* Removes the first bucket from the fill's list of buckets to commit, after all its taken entries were handled. */
static void pop_commit_list(struct backlog_fill *fill) {
    struct bucket *bucket = bucket_at(fill->backlog, fill->commit_first);
    uint32_t number = fill->commit_first;
    fill->commit_first = bucket->next_to_commit;
    bucket->taken_first = bucket->taken_last = bucket->next_to_commit = BACKLOG_NONE;
    bucket_release_if_empty(fill->backlog, number);
}

/* Commits the taken entries of the first bucket in the list. They all have one transmission fewer now, so they move to
 * the bucket of that rank together. */
static void commit_bucket(struct backlog_fill *fill) {
    const struct bucket *bucket = bucket_at(fill->backlog, fill->commit_first);
    uint32_t first = bucket->taken_first, last = bucket->taken_last, rank = bucket->rank;
    pop_commit_list(fill);
    bucket_append(fill->backlog, bucket_for(fill->backlog, rank + RANK_PER_TRANSMISSION), first, last);
}

/* Drops the first taken entry of the first bucket to commit, because that was its last transmission. Returns its item,
 * which the owner has to free. */
static uint32_t commit_last_transmission(struct backlog_fill *fill) {
    struct bucket *bucket = bucket_at(fill->backlog, fill->commit_first);
    uint32_t number = bucket->taken_first;
    const struct backlog_entry *entry = backlog_entry_at(fill->backlog, number);
    if (number == bucket->taken_last) {
        pop_commit_list(fill);
    } else {
        bucket->taken_first = entry->next;
    }
    entry_release(fill->backlog, number);
    return entry->item; /* releasing an entry overwrites only its `next` */
}

/* Counts one transmission for the taken entries, bucket by bucket. Stops at an entry that has none left, drops it, and
 * returns its item for the owner to free. The owner calls this until it returns BACKLOG_NONE. */
uint32_t backlog_fill_commit(struct backlog_fill *fill) {
    end_run_if_any(fill);
    while (fill->commit_first != BACKLOG_NONE) {
        if (rank_is_last_transmission(bucket_at(fill->backlog, fill->commit_first)->rank)) {
            return commit_last_transmission(fill);
        }
        commit_bucket(fill);
    }
    return BACKLOG_NONE;
}
