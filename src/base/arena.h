/* An allocator for memory of fixed size. It hands out memory from the front, and never reuses any. */
#ifndef SELKIE_BASE_ARENA_H
#define SELKIE_BASE_ARENA_H

#include "selkie/selkie.h"

struct arena {
    unsigned char *next;
    size_t left;
};

/* Returns how many bytes of an arena `size` bytes take. */
uint64_t arena_bytes(uint64_t size);

/* Returns an allocator that takes memory from *arena, which must outlive it. */
struct selkie_allocator arena_allocator(struct arena *arena);
bool allocator_is_arena(const struct selkie_allocator *allocator);

/* Call an allocator. memory_allocate returns NULL if there is no memory, or if size is 0. */
void *memory_allocate(const struct selkie_allocator *allocator, size_t size);
void memory_free(const struct selkie_allocator *allocator, void *memory, size_t size);

#endif
