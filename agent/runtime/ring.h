/* A ring buffer of variable-size records in a fixed amount of memory. */
#ifndef SELKIE_AGENT_RUNTIME_RING_H
#define SELKIE_AGENT_RUNTIME_RING_H

#include <stddef.h>

enum { RING_RECORDS = 1000 };

struct ring {
    unsigned char *memory; /* `size` bytes, aligned for every type. The caller sets these two, and zeroes the rest */
    size_t size;
    size_t end; /* of the latest record */
    struct ring_record {
        size_t offset, size;
    } records[RING_RECORDS];
    size_t first, count; /* the index of the oldest record, and the number of records */
};

/* Allocates a record, aligned for every type. It is overwritten after RING_RECORDS more records, or when the memory is
 * full. Returns NULL if the record is larger than the memory. */
void *ring_add(struct ring *ring, size_t size);

/* Returns the record at this index: 0 is the oldest, count - 1 the latest. */
const void *ring_get(const struct ring *ring, size_t number);

/* Returns the number of bytes that the records use. */
size_t ring_used(const struct ring *ring);

#endif
