/* The FNV-1a hash. It has no key, so use it only where collisions are harmless or the input is trusted. */
#ifndef SELKIE_BASE_FNV_H
#define SELKIE_BASE_FNV_H

#include <stddef.h>
#include <stdint.h>

#define FNV_INIT UINT32_C(2166136261)
#define FNV64_INIT UINT64_C(0xcbf29ce484222325)

/* Adds bytes to a hash, which starts as FNV_INIT. */
static inline uint32_t fnv_add(uint32_t hash, const void *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        hash = (hash ^ ((const unsigned char *)bytes)[i]) * UINT32_C(16777619);
    }
    return hash;
}

/* Adds a string with its terminator. */
static inline uint32_t fnv_add_string(uint32_t hash, const char *string) {
    do {
        hash = fnv_add(hash, string, 1);
    } while (*string++ != '\0');
    return hash;
}

/* The same with 64 bits, where a collision has to be unlikely. */
static inline uint64_t fnv64_add(uint64_t hash, const void *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        hash = (hash ^ ((const unsigned char *)bytes)[i]) * UINT64_C(0x100000001b3);
    }
    return hash;
}

#endif
