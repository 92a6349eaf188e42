/* A Bloom filter of 64-bit hashes, in the wire format of repair requests (P17.8). It has false positives, but no false
 * negatives. Each salt gives different false positives, so repeated requests eventually find every missing element. */
#ifndef SELKIE_ENGINE_FILTER_H
#define SELKIE_ENGINE_FILTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* With FILTER_BITS bits for each element, of which it sets FILTER_HASHES, the false positive rate is 2.4 %. */
enum { FILTER_BITS = 8, FILTER_HASHES = 4 };

struct filter {
    unsigned char *bytes;
    uint32_t size; /* in bytes, at most FILTER_MAX */
    uint32_t salt;
};

enum { FILTER_MAX = 8192 }; /* each hash function uses 16 bits of the hash, and so can address 65,536 bits */

/* Mixes the salt into a hash. The constants are part of the protocol. */
static inline uint64_t filter_mix(const struct filter *filter, uint64_t hash) {
    uint64_t x = (hash ^ filter->salt * UINT64_C(0x9e3779b97f4a7c15)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 31) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 32;
}

/* Scales the 16 bits of `mixed` that belong to the nth hash function to a bit position in the filter. */
static inline uint32_t filter_bit(const struct filter *filter, uint64_t mixed, unsigned nth) {
    return (uint32_t)((mixed >> 16 * nth & 0xffff) * ((uint64_t)filter->size * 8) >> 16);
}

static inline void filter_add(const struct filter *filter, uint64_t hash) {
    uint64_t mixed = filter_mix(filter, hash);
    for (unsigned nth = 0; nth < FILTER_HASHES; nth++) {
        uint32_t bit = filter_bit(filter, mixed, nth);
        filter->bytes[bit / 8] = (unsigned char)(filter->bytes[bit / 8] | 1u << bit % 8);
    }
}

static inline bool filter_has(const struct filter *filter, uint64_t hash) {
    uint64_t mixed = filter_mix(filter, hash);
    for (unsigned nth = 0; nth < FILTER_HASHES; nth++) {
        uint32_t bit = filter_bit(filter, mixed, nth);
        if ((filter->bytes[bit / 8] >> bit % 8 & 1) == 0) {
            return false;
        }
    }
    return true;
}

#endif
