/* Memory, hashes and payloads for the test itself. */
#include "basics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PAYLOAD_OFFSETS = 4093 };

void fill_random(struct draw *draw, unsigned char *bytes, size_t size) {
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++, number >>= 8) {
        number = i % 8 == 0 ? draw_number(draw) : number;
        bytes[i] = (unsigned char)number;
    }
}

void *must_resize(void *memory, size_t size) {
    void *resized = realloc(memory, size);
    if (resized == NULL) {
        fputs("node_swarm: out of memory\n", stderr);
        abort();
    }
    return resized;
}

void *must_allocate_zeroed(size_t count, size_t size) {
    return memset(must_resize(NULL, count * size), 0, count * size);
}

void *grow_array(void *items, size_t count, size_t *capacity, size_t item_size) {
    if (count < *capacity) {
        return items;
    }
    *capacity = *capacity == 0 ? 256 : 2 * *capacity;
    return must_resize(items, *capacity * item_size);
}

uint64_t hash_number(uint64_t hash, uint64_t number) {
    hash = (hash ^ number) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

uint64_t hash_bytes(uint64_t hash, const void *bytes, size_t size) {
    const unsigned char *next = bytes;
    uint64_t word;
    for (; size >= sizeof word; size -= sizeof word, next += sizeof word) {
        memcpy(&word, next, sizeof word);
        hash = hash_number(hash, word);
    }
    for (; size > 0; size--) {
        hash = hash_number(hash, *next++);
    }
    return hash;
}

bool contains_bytes(const void *bytes, size_t size, const void *part, size_t part_size) {
    const unsigned char *next = bytes, *end = next + size;
    for (; (next = memchr(next, *(const unsigned char *)part, (size_t)(end - next))) != NULL; next++) {
        if (part_size <= (size_t)(end - next) && memcmp(next, part, part_size) == 0) {
            return true;
        }
    }
    return false;
}

const unsigned char *payload_of(uint32_t number) {
    static unsigned char noise[SELKIE_NODE_MESSAGE_MAX + PAYLOAD_OFFSETS];
    static bool is_filled;
    if (!is_filled) {
        struct draw draw = draw_stream(0, 0);
        for (size_t i = 0; i < sizeof noise; i++) {
            noise[i] = (unsigned char)draw_number(&draw);
        }
        is_filled = true;
    }
    return noise + number % PAYLOAD_OFFSETS;
}
