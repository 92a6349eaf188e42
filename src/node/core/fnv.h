/* The 32-bit FNV-1a hash. It has no key, so use it only where collisions are harmless or the input is trusted. */
#ifndef SELKIE_NODE_CORE_FNV_H
#define SELKIE_NODE_CORE_FNV_H

#include <stdint.h>
#include <string.h>

#define FNV_INIT UINT32_C(2166136261)

/* Adds bytes to a hash, which starts as FNV_INIT. */
static inline uint32_t fnv_add(uint32_t hash, const void *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        hash = (hash ^ ((const unsigned char *)bytes)[i]) * UINT32_C(16777619);
    }
    return hash;
}

/* Adds a string with its terminator. */
static inline uint32_t fnv_add_string(uint32_t hash, const char *string) {
    return fnv_add(hash, string, strlen(string) + 1);
}

#endif
