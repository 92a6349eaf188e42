/* The smaller and the larger of two numbers. They are functions, so -Wconversion checks their arguments. */
#ifndef SELKIE_BASE_MINMAX_H
#define SELKIE_BASE_MINMAX_H

#include <stddef.h>
#include <stdint.h>

static inline uint32_t min_u32(uint32_t a, uint32_t b) {
    return a < b ? a : b;
}

static inline uint32_t max_u32(uint32_t a, uint32_t b) {
    return a > b ? a : b;
}

static inline uint64_t min_u64(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

static inline uint64_t max_u64(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

static inline size_t min_size(size_t a, size_t b) {
    return a < b ? a : b;
}

static inline size_t max_size(size_t a, size_t b) {
    return a > b ? a : b;
}

/* `low` must not be above `high`. */
static inline uint64_t clamp_u64(uint64_t value, uint64_t low, uint64_t high) {
    return min_u64(max_u64(value, low), high);
}

#endif
