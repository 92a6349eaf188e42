#include "agent/base/base64.h"

#include "base/minmax.h"
#include "cli/memory.h"

#include <openssl/evp.h> /* libsodium's base64 runs in constant time, and is much slower */
#include <stdlib.h>
#include <string.h>

char *base64_encode(const void *bytes, size_t size) {
    char *text = memory_resize(NULL, (size + 2) / 3 * 4 + 1, 1);
    (void)EVP_EncodeBlock((unsigned char *)text, bytes, (int)size);
    return text;
}

/* OpenSSL takes only whole groups of four digits, so zeros fill the last group. */
bool base64_decode(const char *text, void *bytes, size_t capacity, size_t *size) {
    const size_t half = strlen(text) + 4;
    unsigned char *digits = memory_resize(NULL, 2, half), *decoded = digits + half;
    size_t count = 0;
    for (; *text != '\0' && *text != '='; text++) {
        if (*text != '\r' && *text != '\n') {
            digits[count++] = (unsigned char)*text;
        }
    }
    memset(digits + count, 'A', 4);
    const int groups = (int)(count / 4 + 1);
    const bool has_only_digits = EVP_DecodeBlock(decoded, digits, 4 * groups) == 3 * groups;
    *size = count * 3 / 4;
    if (has_only_digits) {
        memcpy(bytes, decoded, min_size(*size, capacity));
    }
    OPENSSL_cleanse(digits, 2 * half); /* it may be a token */
    free(digits);
    return has_only_digits && count % 4 != 1 && text[strspn(text, "=\r\n")] == '\0'; /* one digit makes no byte */
}
