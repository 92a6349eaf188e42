#include "agent/api/ring.h"

#include <stdalign.h>
#include <stdbool.h>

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

/* Records are contiguous. A record that does not fit at the end wraps to the start, so the records that it overwrites
 * are the oldest. */
void *ring_add(struct ring *ring, size_t size) {
    size = (size + alignof(max_align_t) - 1) / alignof(max_align_t) * alignof(max_align_t);
    if (size > ring->size) {
        return NULL;
    }
    bool fits = size <= ring->size - ring->end;
    size_t offset = fits ? ring->end : 0;
    while (!fits && ring->count > 0 && record_at(ring, 0)->offset >= ring->end) {
        forget_oldest(ring); /* they are older than those at the beginning */
    }
    while (ring->count == RING_RECORDS || (ring->count > 0 && overlaps(record_at(ring, 0), offset, size))) {
        forget_oldest(ring);
    }
    ring->records[(ring->first + ring->count) % RING_RECORDS] = (struct ring_record){offset, size};
    ring->count++;
    ring->end = offset + size;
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
