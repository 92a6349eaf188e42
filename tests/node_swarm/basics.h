/* What all files of the swarm share. Processes and addresses are numbered, so that a set of them fits into 64 bits. */
#ifndef NODE_SWARM_BASICS_H
#define NODE_SWARM_BASICS_H

#include "selkie/node.h"
#include "swarm/draw.h"

#define NEVER UINT64_MAX
#define COUNT_OF(array) (sizeof(array) / sizeof *(array))
#define DRAW_ONE_OF(draw, ...)                                                                                         \
    ((const uint32_t[]){__VA_ARGS__})[draw_below(draw, COUNT_OF(((const uint32_t[]){__VA_ARGS__})))]
#define PRINTF_LIKE(format_index) __attribute__((format(printf, format_index, format_index + 1)))

enum { MACHINES_MAX = 12, PROCESSES_MAX = 64, ADDRESSES_MAX = 64, KEY_COUNT = 6 };

struct world;
struct machine;
struct process;

static inline uint64_t bit(unsigned index) {
    return UINT64_C(1) << index;
}

static inline uint64_t smaller(uint64_t one, uint64_t other) {
    return one < other ? one : other;
}

static inline uint64_t larger(uint64_t one, uint64_t other) {
    return one > other ? one : other;
}

void fill_random(struct draw *draw, unsigned char *bytes, size_t size);

/* Like realloc and calloc, but end the program if the test itself runs out of memory. */
void *must_resize(void *memory, size_t size);
void *must_allocate_zeroed(size_t count, size_t size);

/* Returns the array `items` with capacity for one more than `count` items. */
void *grow_array(void *items, size_t count, size_t *capacity, size_t item_size);

uint64_t hash_number(uint64_t hash, uint64_t number);
uint64_t hash_bytes(uint64_t hash, const void *bytes, size_t size);

bool contains_bytes(const void *bytes, size_t size, const void *part, size_t part_size);

/* Returns the payload of the message or event with this number, so that a receiver can verify every byte. */
const unsigned char *payload_of(uint32_t number);

#endif
