#include "agent/base/base64.h"

#include "cli/memory.h"

#include <stdint.h>
#include <string.h>

static const char base64_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

char *base64_encode(const void *bytes, size_t size) {
    const unsigned char *from = bytes;
    char *text = memory_resize(NULL, (size + 2) / 3 * 4 + 1, 1), *to = text;
    for (size_t at = 0; at < size; at += 3) {
        size_t count = size - at < 3 ? size - at : 3;
        uint32_t bits = 0;
        for (size_t i = 0; i < 3; i++) {
            bits = bits << 8 | (i < count ? from[at + i] : 0u);
        }
        for (size_t i = 0; i < 4; i++) {
            *to++ = (char)(i <= count ? base64_digits[bits >> (18 - 6 * i) & 63] : '=');
        }
    }
    *to = '\0';
    return text;
}

bool base64_decode(const char *text, void *bytes, size_t capacity, size_t *size) {
    unsigned bits = 0, count = 0;
    *size = 0;
    for (; *text != '\0' && *text != '='; text++) {
        if (*text == '\r' || *text == '\n') {
            continue;
        }
        const char *digit = strchr(base64_digits, *text);
        if (digit == NULL) {
            return false;
        }
        bits = (bits << 6 | (unsigned)(digit - base64_digits)) & 0xffffu;
        count += 6;
        if (count >= 8) {
            count -= 8;
            if (*size < capacity) {
                ((unsigned char *)bytes)[*size] = (unsigned char)(bits >> count);
            }
            ++*size;
        }
    }
    return count < 6 && text[strspn(text, "=\r\n")] == '\0'; /* a single digit makes no byte */
}
