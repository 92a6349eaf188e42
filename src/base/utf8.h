/* Characters of UTF-8. All libraries use this file, so it has no object file. */
#ifndef SELKIE_BASE_UTF8_H
#define SELKIE_BASE_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Returns the size of the sequence that begins with this byte, or 0 if no sequence can begin with it. */
static inline size_t utf8_sequence_size(unsigned char first) {
    if (first < 0x80) {
        return 1;
    }
    if ((first & 0xe0) == 0xc0) {
        return 2;
    }
    if ((first & 0xf0) == 0xe0) {
        return 3;
    }
    if ((first & 0xf8) == 0xf0) {
        return 4;
    }
    return 0;
}

/* Reads the character at `at`, of which `left` bytes may belong to it, at least 1. Returns its size, or 0 if there is no
 * valid one: overlong forms, surrogates and numbers above U+10FFFF are not. */
static inline size_t utf8_take(const unsigned char *at, size_t left, uint32_t *character) {
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    const size_t size = utf8_sequence_size(*at);
    if (size == 0 || size > left) {
        return 0;
    }
    *character = size == 1 ? *at : *at & (0x7fu >> size);
    for (size_t i = 1; i < size; i++) {
        if (at[i] >> 6 != 2) {
            return 0;
        }
        *character = *character << 6 | (at[i] & 0x3fu);
    }
    bool is_valid = *character >= least[size] && *character <= 0x10ffff && *character >> 11 != 0xd800 >> 11;
    return is_valid ? size : 0;
}

static inline bool utf8_is_control(uint32_t character) {
    return character < ' ' || (character >= 0x7f && character < 0xa0);
}

/* Returns true if this is UTF-8 without control characters, which is safe to log and display. */
static inline bool utf8_is_text(const char *text) {
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0';) {
        uint32_t character;
        size_t size = utf8_take(at, 4, &character); /* the final zero continues no character */
        if (size == 0 || utf8_is_control(character)) {
            return false;
        }
        at += size;
    }
    return true;
}

#endif
