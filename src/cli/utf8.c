#include "cli/utf8.h"

#include "base/utf8.h"

uint32_t utf8_decode(const char *text, size_t *length) {
    uint32_t character = UTF8_INVALID;
    size_t size = utf8_take((const unsigned char *)text, UTF8_MOST, &character); /* decoding stops at a NUL */
    *length = size > 0 ? size : 1;
    return size > 0 ? character : UTF8_INVALID;
}

int utf8_prefix_length(const char *text, int max_length) {
    int length = 0;
    while (text[length] != '\0') {
        size_t size;
        (void)utf8_decode(text + length, &size);
        if (length + (int)size > max_length) {
            break;
        }
        length += (int)size;
    }
    return length;
}

size_t utf8_write(char bytes[UTF8_MOST], uint32_t character) {
    if (character < 0x80) {
        bytes[0] = (char)character;
        return 1;
    }
    size_t length = character < 0x800 ? 2 : 3;
    if (character >= 0x10000) {
        length = 4;
    }
    for (size_t i = length - 1; i > 0; i--) {
        bytes[i] = (char)(0x80 | (character & 0x3f));
        character >>= 6;
    }
    bytes[0] = (char)(0xf00u >> length | character);
    return length;
}
