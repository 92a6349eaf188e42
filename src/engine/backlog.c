/* The backlog is a transmit queue. An *item* is the owner's number for an update or broadcast. Its *entry* links it to
 * other items, until it has been sent a given number of times.
 *
 * The *rank* of an entry combines its priority, transmissions left and size, and lower ranks are sent first. All
 * entries form one circular list in the order of their ranks. Entries of equal rank are a *group*, whose first and last
 * entry link to each other. So a search passes a group in one step, and a group of any size moves in one step:
 *
 *     end <-> entry <-> entry <-> entry <-> entry <-> entry <-> end
 *               ^---- other_end ----^         ^---------^
 *
 * Updates have only a few sizes, and so few groups. Broadcasts can have thousands. A search therefore starts at the
 * *finger*, where the previous search ended: the entries of one packet have similar ranks, so the long way is walked
 * once per packet, and not once per entry.
 *
 * A *fill* is an iterator that chooses the entries for one packet. An entry that is written to the packet is *taken*,
 * and waits in a list of the fill. Consecutive taken entries of a group, a *run*, move there together. At the end, the
 * fill *commits*: each taken entry loses one transmission. */
#include "engine/backlog.h"

#include "base/inline.h"
#include "base/panic.h"

enum { TRANSMISSIONS_MAX = 255, PRIORITIES = 4, SIZE_MAX_16 = 65535 };

#define END BACKLOG_NONE          /* the item of the entry `end` */
#define INSIDE (BACKLOG_NONE - 1) /* the `other_end` of an entry that is at neither end of its group */

#define RANK_PER_TRANSMISSION ((uint32_t)1 << 16) /* one transmission fewer raises the rank by this much */

/* Packs the sort key into one number: priority in bits 24 and up, transmissions in bits 16 to 23, size in bits 0 to 15.
 * Each field is inverted, so that a larger value gives a lower rank and is sent earlier. No rank is
 * BACKLOG_NOT_QUEUED. */
static uint32_t rank_of(unsigned priority, unsigned transmissions, size_t size) {
    return (uint32_t)(PRIORITIES - priority) << 24 | (uint32_t)(TRANSMISSIONS_MAX - transmissions) << 16 |
           (uint32_t)(SIZE_MAX_16 - size);
}

static uint32_t rank_size(uint32_t rank) {
    return SIZE_MAX_16 - (rank & 0xffff);
}

static unsigned rank_transmissions(uint32_t rank) {
    return TRANSMISSIONS_MAX - (rank >> 16 & 0xff);
}

static unsigned rank_priority(uint32_t rank) {
    return PRIORITIES - (rank >> 24);
}

/* ---- groups ---- */

static INLINE struct backlog_entry *entry_of(struct backlog *backlog, uint32_t item) {
    if (item < BACKLOG_EXTRA) {
        return (struct backlog_entry *)pages_at(backlog->items, item);
    }
    if (item == END) {
        return &backlog->end;
    }
    return (struct backlog_entry *)pages_at(backlog->extra_items, item - BACKLOG_EXTRA);
}

/* Consecutive items, and the entries of their two ends. */
struct span {
    uint32_t first, last;
    struct backlog_entry *head, *tail;
};

/* Where there are many groups, most have one item, which is then looked up only once. */
static INLINE struct span span_of(struct backlog *backlog, uint32_t first, uint32_t last) {
    struct span span;
    span.first = first;
    span.last = last;
    span.head = entry_of(backlog, first);
    span.tail = last == first ? span.head : entry_of(backlog, last);
    return span;
}

/* Returns the group that begins with this item. */
static INLINE struct span group_at(struct backlog *backlog, uint32_t first) {
    return span_of(backlog, first, entry_of(backlog, first)->other_end);
}

static INLINE uint32_t group_after(struct backlog *backlog, uint32_t first) {
    return group_at(backlog, first).tail->next;
}

static INLINE void mark_group(const struct span *group, uint32_t rank) {
    group->head->other_end = group->last;
    group->tail->other_end = group->first;
    group->head->rank = group->tail->rank = rank;
}

/* Makes two items the ends of a group that has grown or shrunk. */
static INLINE void set_group_ends(struct backlog *backlog, uint32_t first, uint32_t last, uint32_t rank) {
    struct span group = span_of(backlog, first, last);
    mark_group(&group, rank);
}

/* Returns true if two neighbours belong to different groups. */
static INLINE bool is_boundary(const struct backlog_entry *left, const struct backlog_entry *right) {
    return left->other_end != INSIDE && right->other_end != INSIDE && left->rank != right->rank;
}

/* Moves the finger to the first item that has a higher rank, or to END. Returns the entry there. */
static INLINE struct backlog_entry *move_finger(struct backlog *backlog, uint32_t rank) {
    uint32_t item = backlog->finger;
    while (entry_of(backlog, item)->rank <= rank) {
        item = group_after(backlog, item);
    }
    struct backlog_entry *entry = entry_of(backlog, item);
    while (entry->previous != END && entry_of(backlog, entry->previous)->rank > rank) {
        item = entry_of(backlog, entry->previous)->other_end;
        entry = entry_of(backlog, item);
    }
    backlog->finger = item;
    return entry;
}

/* Puts a span after all items of this rank or a lower one. */
static INLINE void insert_span(struct backlog *backlog, const struct span *span, uint32_t rank) {
    struct backlog_entry *after = move_finger(backlog, rank), *before = entry_of(backlog, after->previous);
    span->head->previous = after->previous;
    span->tail->next = before->next;
    before->next = span->first;
    after->previous = span->last;
    mark_group(span, rank);
    if (before->rank == rank) { /* the two groups become one */
        uint32_t first = before->other_end;
        before->other_end = span->head->other_end = INSIDE;
        set_group_ends(backlog, first, span->last, rank);
    }
}

/* Takes a span, which lies within one group, out of the list. If the rest of the group thereby loses one of its ends,
 * the span's neighbour becomes that end. */
static INLINE void unlink_span(struct backlog *backlog, const struct span *span) {
    const struct backlog_entry *head = span->head, *tail = span->tail;
    struct backlog_entry *before = entry_of(backlog, head->previous), *after = entry_of(backlog, tail->next);
    bool begins_group = is_boundary(before, head), ends_group = is_boundary(tail, after);
    if (begins_group && !ends_group) {
        set_group_ends(backlog, tail->next, head->other_end, head->rank);
    } else if (ends_group && !begins_group) {
        set_group_ends(backlog, tail->other_end, head->previous, tail->rank);
    }
    if (backlog->finger == span->first) {
        backlog->finger = tail->next;
    }
    before->next = tail->next;
    after->previous = head->previous;
}

/* ---- items ---- */

void backlog_init(struct backlog *backlog, const struct pages *items, const struct pages *extra_items) {
    backlog->items = items;
    backlog->extra_items = extra_items;
    backlog->end.next = backlog->end.previous = backlog->end.other_end = END;
    backlog->end.rank = UINT32_MAX; /* it ends each search, and means a size of 0 */
    backlog->finger = END;
    backlog->count = 0;
    backlog->min_size = 0;
}

void backlog_push(struct backlog *backlog, uint32_t item, unsigned priority, unsigned transmissions, size_t size) {
    if (backlog->count == 0 || size < backlog->min_size) {
        backlog->min_size = (uint32_t)size;
    }
    struct span span = span_of(backlog, item, item);
    insert_span(backlog, &span, rank_of(priority, transmissions, size));
    backlog->count++;
}

void backlog_remove(struct backlog *backlog, uint32_t item) {
    struct span span = span_of(backlog, item, item);
    unlink_span(backlog, &span);
    span.head->rank = BACKLOG_NOT_QUEUED;
    backlog->count--;
}

size_t backlog_first_size(struct backlog *backlog) {
    return rank_size(entry_of(backlog, backlog->end.next)->rank);
}

/* All ranks change by the same amount, so the list stays ordered. */
void backlog_add_transmissions(struct backlog *backlog, unsigned by) {
    for (uint32_t first = backlog->end.next; first != END; first = group_after(backlog, first)) {
        unsigned possible = TRANSMISSIONS_MAX - rank_transmissions(entry_of(backlog, first)->rank);
        if (possible < by) {
            by = possible;
        }
    }
    for (uint32_t first = backlog->end.next; first != END; first = group_after(backlog, first)) {
        struct span group = group_at(backlog, first);
        mark_group(&group, group.head->rank - by * RANK_PER_TRANSMISSION);
    }
}

/* ---- sending all items ---- */

uint32_t backlog_after(struct backlog *backlog, uint32_t item) {
    return entry_of(backlog, item)->next;
}

/* With one priority, the items that are on their last transmission are at the end. All other ranks change by the same
 * amount, so nothing moves. */
void backlog_count_all(struct backlog *backlog) {
    SELKIE_ASSERT(rank_priority(entry_of(backlog, backlog->end.next)->rank) ==
                  rank_priority(entry_of(backlog, backlog->end.previous)->rank));
    while (backlog->count > 0 && rank_transmissions(entry_of(backlog, backlog->end.previous)->rank) == 1) {
        backlog_remove(backlog, backlog->end.previous);
    }
    for (uint32_t first = backlog->end.next; first != END;) {
        struct span group = group_at(backlog, first);
        mark_group(&group, group.head->rank + RANK_PER_TRANSMISSION);
        first = group.tail->next;
    }
}

/* ---- filling a packet ---- */

/* Makes `item` the next candidate, with an empty run. */
static void fill_move_to(struct backlog_fill *fill, uint32_t item) {
    fill->item = item;
    fill->run_first = item;
}

static void fill_move_to_front(struct backlog_fill *fill) {
    fill->next_group = fill->backlog->end.next;
    fill_move_to(fill, fill->next_group);
}

void backlog_fill_begin(struct backlog_fill *fill, struct backlog *backlog) {
    fill->backlog = backlog;
    fill->rank = 0;
    fill->run_last = END;
    fill->taken = END;
    fill->taken_end = &fill->taken;
    fill_move_to_front(fill);
}

/* Moves the current run, unless it is empty, to the end of the taken items. There it is a group of its own. */
static INLINE void end_run(struct backlog_fill *fill) {
    if (fill->run_first == fill->item) {
        return;
    }
    struct span run = span_of(fill->backlog, fill->run_first, fill->run_last);
    unlink_span(fill->backlog, &run);
    mark_group(&run, fill->rank);
    run.tail->next = END;
    *fill->taken_end = run.first;
    fill->taken_end = &run.tail->next;
    fill->run_first = fill->item;
}

void backlog_fill_rewind(struct backlog_fill *fill) {
    end_run(fill);
    fill_move_to_front(fill);
}

/* Advances to the next group whose items fit into `space` bytes. Returns false if there is none. This runs only once
 * for many items, so OUTLINE keeps it out of the loop over them. */
static OUTLINE bool fill_next_group(struct backlog_fill *fill, size_t space) {
    struct backlog *backlog = fill->backlog;
    if (space < backlog->min_size) {
        return false;
    }
    end_run(fill);
    for (uint32_t first = fill->next_group; first != END; first = group_after(backlog, first)) {
        uint32_t rank = entry_of(backlog, first)->rank;
        if (rank_size(rank) <= space) {
            fill->next_group = group_after(backlog, first);
            fill->rank = rank;
            fill_move_to(fill, first);
            return true;
        }
    }
    return false;
}

uint32_t backlog_fill_next(struct backlog_fill *fill, size_t space) {
    bool current_fits = fill->item != fill->next_group && rank_size(fill->rank) <= space;
    if (!current_fits && !fill_next_group(fill, space)) {
        return BACKLOG_NONE;
    }
    return fill->item;
}

void backlog_fill_take(struct backlog_fill *fill) {
    fill->run_last = fill->item;
    fill->item = entry_of(fill->backlog, fill->item)->next;
}

OUTLINE void backlog_fill_skip(struct backlog_fill *fill) {
    end_run(fill);
    fill_move_to(fill, entry_of(fill->backlog, fill->item)->next);
}

/* Drops the first taken item, whose entry is `head`. */
static void drop_first_taken(struct backlog_fill *fill, struct backlog_entry *head) {
    if (head->other_end != fill->taken) { /* the next item now begins the group */
        set_group_ends(fill->backlog, head->next, head->other_end, head->rank);
    }
    fill->taken = head->next;
    head->rank = BACKLOG_NOT_QUEUED;
    fill->backlog->count--;
}

/* Puts the taken groups back, with one transmission fewer. Stops at an item that has none left, drops it, and returns
 * it for the owner to free. */
uint32_t backlog_fill_commit(struct backlog_fill *fill) {
    struct backlog *backlog = fill->backlog;
    end_run(fill);
    while (fill->taken != END) {
        struct span group = group_at(backlog, fill->taken);
        if (rank_transmissions(group.head->rank) == 1) {
            drop_first_taken(fill, group.head);
            return group.first;
        }
        fill->taken = group.tail->next;
        insert_span(backlog, &group, group.head->rank + RANK_PER_TRANSMISSION);
    }
    return BACKLOG_NONE;
}
