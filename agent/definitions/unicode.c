#include "agent/definitions/unicode.h"

#include "base/minmax.h"
#include "base/utf8.h"
#include "cli/memory.h"
#include "cli/utf8.h"

#include <stdlib.h>
#include <string.h>

enum { DIGITS = 4, ESCAPE_SIZE = 2 + DIGITS };

/* Returns the code unit of the escape \uXXXX at the start of the text, or -1 if there is none. */
static long read_code_unit(const char *text, size_t left) {
    char digits[DIGITS + 1] = "";
    if (left < ESCAPE_SIZE || text[0] != '\\' || text[1] != 'u') {
        return -1;
    }
    memcpy(digits, text + 2, DIGITS);
    return strspn(digits, "0123456789abcdefABCDEF") == DIGITS ? strtol(digits, NULL, 16) : -1;
}

static bool is_high_surrogate(long unit) {
    return unit >= 0xd800 && unit <= 0xdbff;
}

static bool is_low_surrogate(long unit) {
    return unit >= 0xdc00 && unit <= 0xdfff;
}

/* Sets *length to that of the first character or escape, which is at least 1. Returns false if it must be replaced. */
static bool read_character(const char *text, size_t left, size_t *length) {
    uint32_t character;
    const long unit = read_code_unit(text, left);
    if (is_high_surrogate(unit) && is_low_surrogate(read_code_unit(text + ESCAPE_SIZE, left - ESCAPE_SIZE))) {
        *length = (size_t)2 * ESCAPE_SIZE;
        return true;
    }
    if (unit >= 0) {
        *length = ESCAPE_SIZE;
        return unit != 0 && !is_high_surrogate(unit) && !is_low_surrogate(unit);
    }
    if (text[0] == '\\') { /* the second backslash of \\ begins no escape */
        *length = min_size(2, left);
        return true;
    }
    const size_t size = utf8_take((const unsigned char *)text, left, &character);
    *length = size > 0 ? size : 1;
    return size > 0;
}

char *consul_repair_unicode(const char *text, size_t *size) {
    char *copy = memory_resize(NULL, *size + 1, UTF8_MOST);
    size_t copied = 0;
    size_t length;
    for (size_t at = 0; at < *size; at += length) {
        if (read_character(text + at, *size - at, &length)) {
            memcpy(copy + copied, text + at, length);
            copied += length;
        } else {
            copied += utf8_write(copy + copied, UTF8_INVALID);
        }
    }
    *size = copied;
    return copy;
}
