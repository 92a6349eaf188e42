#define _DEFAULT_SOURCE /* madvise */
#include "agent/runtime/ring.h"

#include "base/minmax.h"

#include <stdalign.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

static const struct ring_record *record_at(const struct ring *ring, size_t number) {
    return &ring->records[(ring->first + number) % RING_RECORDS];
}

static void forget_oldest(struct ring *ring) {
    ring->first = (ring->first + 1) % RING_RECORDS;
    ring->count--;
}

static bool overlaps(const struct ring_record *record, size_t offset, size_t size) {
    return record->offset < offset + size && offset < record->offset + record->size;
}

/* Returns the pages to the system that the oldest record has left behind since it was at offset `before`. Otherwise
 * small records would make the process grow for a long time, until the ring had gone round once. */
static void release_pages(const struct ring *ring, size_t before) {
    size_t page = (size_t)sysconf(_SC_PAGESIZE), oldest = record_at(ring, 0)->offset;
    size_t skew = (uintptr_t)ring->memory % page, free_from = ring->end <= oldest ? ring->end : 0;
    size_t first_free = (skew + free_from + page - 1) / page, first_left = (skew + before) / page;
    size_t first = max_size(first_free, first_left), end = (skew + oldest) / page;
    if (first < end) {
        (void)madvise(ring->memory + (first * page - skew), (end - first) * page, MADV_DONTNEED);
    }
}

/* Records are contiguous. A record that does not fit at the end wraps to the start, so the records that it overwrites
 * are the oldest. */
void *ring_add(struct ring *ring, size_t size) {
    size = (size + alignof(max_align_t) - 1) / alignof(max_align_t) * alignof(max_align_t);
    if (size > ring->size) {
        return NULL;
    }
    bool fits = size <= ring->size - ring->end;
    size_t offset = fits ? ring->end : 0, oldest = record_at(ring, 0)->offset;
    while (!fits && ring->count > 0 && record_at(ring, 0)->offset >= ring->end) {
        forget_oldest(ring); /* they are older than those at the beginning */
    }
    while (ring->count == RING_RECORDS || (ring->count > 0 && overlaps(record_at(ring, 0), offset, size))) {
        forget_oldest(ring);
    }
    ring->records[(ring->first + ring->count) % RING_RECORDS] = (struct ring_record){offset, size};
    ring->count++;
    ring->end = offset + size;
    release_pages(ring, oldest);
    return ring->memory + offset;
}

const void *ring_get(const struct ring *ring, size_t number) {
    return ring->memory + record_at(ring, number)->offset;
}

size_t ring_used(const struct ring *ring) {
    size_t used = 0;
    for (size_t i = 0; i < ring->count; i++) {
        used += record_at(ring, i)->size;
    }
    return used;
}
