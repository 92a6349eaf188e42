/* The schedule: a binary min-heap of timers, ordered by when they are due.
 *
 * Each level of the heap is a separate allocation, twice as large as the level above it. Growing the heap therefore
 * copies no timers, and no call takes long.
 *
 * Entries have indexes from 1, level by level. The children of index n are 2n and 2n + 1.
 *
 * The allocator's one function, resize(ctx, memory, old size, new size), allocates if `memory` is NULL, and frees if
 * the new size is 0. A schedule in caller-provided memory has no allocator. */
#include "selkie/schedule.h"

#include <limits.h>

#include "base/allocator.h"

#define LEVELS 32u /* enough for 2^32 timers */

struct entry {
    uint64_t due_us;
    uint64_t sequence; /* counts up with each push; breaks ties in the order of pushing */
    struct selkie_timer timer;
};

struct selkie_schedule {
    struct selkie_allocator allocator; /* `resize` is NULL in caller-provided memory */
    struct entry *levels[LEVELS];      /* levels[k][i] is the parent of levels[k + 1][2i] and levels[k + 1][2i + 1] */
    uint32_t levels_count;
    uint32_t count;    /* the number of timers, which have the indexes 1 to count */
    uint32_t capacity; /* the number of timers that fit into the levels */
    uint64_t pushed;   /* the number of timers ever pushed */
};

/* Where the entries begin in caller-provided memory: after the struct, aligned. */
#define ENTRIES_OFFSET                                                                                                 \
    ((sizeof(struct selkie_schedule) + SELKIE_MEMORY_ALIGN - 1) / SELKIE_MEMORY_ALIGN * SELKIE_MEMORY_ALIGN)

/* ---- Levels ---- */

static size_t level_bytes(uint32_t level) {
    return ((size_t)1 << level) * sizeof(struct entry);
}

/* Allocates the next level of the heap, which holds 2^level entries. Returns false if that is not possible. */
static bool add_level(struct selkie_schedule *schedule) {
    uint32_t level = schedule->levels_count;
    if (schedule->allocator.resize == NULL) { /* caller-provided memory cannot grow */
        return false;
    }
    size_t max_entries = SIZE_MAX / sizeof(struct entry);
    if (level == LEVELS || max_entries >> level == 0) { /* an index or level_bytes would overflow */
        return false;
    }
    struct entry *entries =
        (struct entry *)schedule->allocator.resize(schedule->allocator.ctx, NULL, 0, level_bytes(level));
    if (entries == NULL) {
        return false;
    }
    schedule->levels[schedule->levels_count++] = entries;
    schedule->capacity += (uint32_t)1 << level;
    return true;
}

/* Frees the level `from` and all levels below it. */
static void free_levels(struct selkie_schedule *schedule, uint32_t from) {
    while (schedule->levels_count > from) {
        uint32_t level = --schedule->levels_count;
        schedule->allocator.resize(schedule->allocator.ctx, schedule->levels[level], level_bytes(level), 0);
        schedule->capacity -= (uint32_t)1 << level;
    }
}

bool selkie_schedule_reserve(struct selkie_schedule *schedule, uint32_t more) {
    uint32_t levels_count = schedule->levels_count;
    while (more > schedule->capacity - schedule->count) {
        if (!add_level(schedule)) {
            free_levels(schedule, levels_count); /* a failed call changes nothing */
            return false;
        }
    }
    return true;
}

/* ---- Creating and freeing ---- */

/* Creates an empty schedule with capacity for `reserve` timers. A NULL allocator selects the default. */
int selkie_schedule_new(struct selkie_schedule **schedule, const struct selkie_allocator *allocator, uint32_t reserve) {
    struct selkie_allocator resolved = allocator_or_default(allocator);
    struct selkie_schedule *created = (struct selkie_schedule *)resolved.resize(resolved.ctx, NULL, 0, sizeof *created);
    if (created == NULL) {
        return SELKIE_E_NO_MEMORY;
    }
    *created = (struct selkie_schedule){.allocator = resolved};
    if (!selkie_schedule_reserve(created, reserve)) {
        selkie_schedule_free(created);
        return SELKIE_E_NO_MEMORY;
    }
    *schedule = created;
    return SELKIE_OK;
}

size_t selkie_schedule_memory_size(uint32_t timers) {
    uint64_t size = ENTRIES_OFFSET + (uint64_t)timers * sizeof(struct entry); /* below 2^38 */
    return size <= SIZE_MAX ? (size_t)size : SIZE_MAX;
}

/* Creates a schedule for at most `timers` timers in caller-provided memory, which holds the struct and then the levels
 * in order. Level k starts at entry 2^k - 1, and the last level may be incomplete. */
int selkie_schedule_new_in(struct selkie_schedule **schedule, void *memory, size_t size, uint32_t timers) {
    size_t needed = selkie_schedule_memory_size(timers);
    if (memory == NULL || needed == SIZE_MAX || size < needed || (uintptr_t)memory % SELKIE_MEMORY_ALIGN != 0) {
        return SELKIE_E_NO_MEMORY;
    }
    struct selkie_schedule *created = (struct selkie_schedule *)memory;
    struct entry *entries = (struct entry *)(void *)((unsigned char *)memory + ENTRIES_OFFSET);
    *created = (struct selkie_schedule){.capacity = timers};
    for (size_t level_start = 0; level_start < timers && created->levels_count < LEVELS;
         level_start = 2 * level_start + 1) {
        created->levels[created->levels_count++] = entries + level_start;
    }
    *schedule = created;
    return SELKIE_OK;
}

void selkie_schedule_free(struct selkie_schedule *schedule) {
    if (schedule == NULL || schedule->allocator.resize == NULL) {
        return;
    }
    struct selkie_allocator allocator = schedule->allocator;
    free_levels(schedule, 0);
    allocator.resize(allocator.ctx, schedule, sizeof *schedule, 0);
}

/* ---- The heap ---- */

/* Returns the level of an index, which is floor(log2(index)). */
static uint32_t level_of(uint32_t index) {
#if defined(__GNUC__)
    return 31u - (uint32_t)__builtin_clz(index);
#else
    uint32_t level = 0;
    for (; index > 1; index /= 2) {
        level++;
    }
    return level;
#endif
}

static struct entry *entry_at(const struct selkie_schedule *schedule, uint32_t level, uint32_t index) {
    return &schedule->levels[level][index - ((uint32_t)1 << level)];
}

static const struct entry *earliest_entry(const struct selkie_schedule *schedule) {
    return schedule->levels[0];
}

static bool is_due_before(const struct entry *a, const struct entry *b) {
    if (a->due_us != b->due_us) {
        return a->due_us < b->due_us;
    }
    int order = selkie_timer_compare(&a->timer, &b->timer);
    return order != 0 ? order < 0 : a->sequence < b->sequence;
}

/* Inserts `entry`, starting with a hole at the last index. Parents that are due later move down into the hole. */
static void sift_entry_up(struct selkie_schedule *schedule, struct entry entry) {
    uint32_t index = schedule->count;
    uint32_t level = level_of(index);
    struct entry *hole = entry_at(schedule, level, index);
    while (level > 0) {
        level--;
        index /= 2;
        struct entry *parent = entry_at(schedule, level, index);
        if (!is_due_before(&entry, parent)) {
            break;
        }
        *hole = *parent;
        hole = parent;
    }
    *hole = entry;
}

/* Inserts `entry`, starting with a hole at the root. The earlier child moves up into the hole, as long as that child is
 * due before `entry`. */
static void sift_entry_down(struct selkie_schedule *schedule, struct entry entry) {
    struct entry *hole = schedule->levels[0];
    uint64_t index = 2; /* of the left child; 64 bits, so that doubling it cannot overflow */
    for (uint32_t level = 1; index <= schedule->count; level++, index *= 2) {
        struct entry *child = entry_at(schedule, level, (uint32_t)index);
        if (index < schedule->count && is_due_before(child + 1, child)) {
            child++;
            index++;
        }
        if (!is_due_before(child, &entry)) {
            break;
        }
        *hole = *child;
        hole = child;
    }
    *hole = entry;
}

bool selkie_schedule_push(struct selkie_schedule *schedule, const struct selkie_timer *timer, uint64_t due_us) {
    if (schedule->count == schedule->capacity && !selkie_schedule_reserve(schedule, 1)) {
        return false;
    }
    struct entry entry = {.due_us = due_us, .sequence = schedule->pushed++, .timer = *timer};
    schedule->count++;
    sift_entry_up(schedule, entry);
    return true;
}

/* Removes the earliest timer and copies it to *timer, if it is due at `now_us`. Otherwise returns false. */
bool selkie_schedule_pop(struct selkie_schedule *schedule, uint64_t now_us, struct selkie_timer *timer) {
    if (schedule->count == 0 || earliest_entry(schedule)->due_us > now_us) {
        return false;
    }
    *timer = earliest_entry(schedule)->timer;
    /* Fill the hole at the root by inserting the last entry again. */
    struct entry last = *entry_at(schedule, level_of(schedule->count), schedule->count);
    schedule->count--;
    if (schedule->count > 0) {
        sift_entry_down(schedule, last);
    }
    return true;
}

/* ---- Inspection ---- */

uint64_t selkie_schedule_next_due(const struct selkie_schedule *schedule) {
    return schedule->count == 0 ? UINT64_MAX : earliest_entry(schedule)->due_us;
}

/* Returns the time until the earliest timer is due, as a timeout for poll: in milliseconds, or -1 if there is no
 * timer. */
int selkie_schedule_wait_ms(const struct selkie_schedule *schedule, uint64_t now_us) {
    if (schedule->count == 0) {
        return -1;
    }
    uint64_t due_us = earliest_entry(schedule)->due_us;
    if (due_us <= now_us) {
        return 0;
    }
    uint64_t wait_ms = (due_us - now_us - 1) / 1000 + 1; /* round up, so that the loop does not wake too early */
    return wait_ms > INT_MAX ? INT_MAX : (int)wait_ms;
}

uint32_t selkie_schedule_count(const struct selkie_schedule *schedule) {
    return schedule->count;
}
