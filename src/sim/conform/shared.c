/* Shared by the files of the conformance test: error messages, sample identities, and guards around memory. */
#include "sim/conform/shared.h"

#include "sim/chance.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool conform_wrong(struct conform *conform, const char *format, ...) {
    if (!conform->wrong && conform->errmsg_size > 0) {
        va_list arguments;
        va_start(arguments, format);
        (void)vsnprintf(conform->errmsg, conform->errmsg_size, format, arguments);
        va_end(arguments);
    }
    conform->wrong = true;
    return false;
}

uint32_t conform_random(struct conform *conform, uint32_t below) {
    return (uint32_t)chance_below(&conform->random, below);
}

char *conform_hex(const void *bytes, size_t size, char text[CONFORM_HEX_SIZE]) {
    static const char digits[] = "0123456789abcdef";
    const unsigned char *byte = bytes;
    size_t shown = size < CONFORM_HEX_BYTES ? size : (size_t)CONFORM_HEX_BYTES;
    char *at = text;
    for (size_t i = 0; i < shown; i++) {
        *at++ = digits[byte[i] >> 4];
        *at++ = digits[byte[i] & 15];
    }
    if (shown < size) {
        *at++ = '.';
        *at++ = '.';
    }
    *at = 0;
    return text;
}

void conform_set_guard(unsigned char *guard, size_t size, unsigned char fill) {
    memset(guard, fill, size);
}

bool conform_guard_holds(const unsigned char *guard, size_t size, unsigned char fill) {
    for (size_t i = 0; i < size; i++) {
        if (guard[i] != fill) {
            return false;
        }
    }
    return true;
}

const unsigned char *conform_sample(const struct conform *conform, uint32_t number) {
    return conform->samples + (size_t)number * conform->type.size;
}

const unsigned char *conform_any_sample(struct conform *conform) {
    return conform_sample(conform, conform_random(conform, conform->sample_count));
}

void conform_add_sample(struct conform *conform, const void *identity) {
    size_t size = conform->type.size;
    if (conform->sample_count == CONFORM_SAMPLES_MAX) {
        return;
    }
    for (uint32_t i = 0; i < conform->sample_count; i++) {
        if (memcmp(conform_sample(conform, i), identity, size) == 0) {
            return;
        }
    }
    memcpy(conform->samples + conform->sample_count++ * size, identity, size);
}
