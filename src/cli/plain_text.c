#include "cli/plain_text.h"

#include "cli/memory.h"
#include "cli/utf8.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The joiners U+200C and U+200D are no blanks, because words and emoji have them. */
static const struct {
    uint32_t first, last;
} blanks[] = {
    {0x09, 0x0d},     /* tab and line ends */
    {0x20, 0x20},     /* space */
    {0xa0, 0xa0},     /* no-break space */
    {0x2000, 0x200b}, /* spaces of various widths */
    {0x200e, 0x200f}, /* directional marks */
    {0x202a, 0x202f}, /* directional formatting, and the narrow no-break space */
    {0x205f, 0x2060}, /* mathematical space and word joiner */
    {0x2066, 0x2069}, /* directional isolates */
    {0x3000, 0x3000}, /* full-width space */
    {0xfeff, 0xfeff}, /* byte order mark */
};

size_t plain_blank_length(const char *text) {
    if (*text == '\0' || (*text > ' ' && *text <= '~')) { /* saves half of the time that long settings take to read */
        return 0;
    }
    size_t length;
    const uint32_t character = utf8_decode(text, &length);
    for (size_t i = 0; i < sizeof blanks / sizeof *blanks; i++) {
        if (character >= blanks[i].first && character <= blanks[i].last) {
            return length;
        }
    }
    return 0;
}

size_t plain_blanks(const char *text) {
    size_t at = 0;
    for (size_t length; (length = plain_blank_length(text + at)) > 0;) {
        at += length;
    }
    return at;
}

size_t plain_dashes(const char *text) {
    size_t at = 0;
    for (size_t length; text[at] != '\0'; at += length) {
        const uint32_t character = utf8_decode(text + at, &length);
        if (character != '-' && character != 0x2212 && (character < 0x2010 || character > 0x2015)) {
            break;
        }
    }
    return at;
}

char *plain_trimmed(const char *text, size_t length) {
    const size_t begin = plain_blanks(text);
    size_t end = begin;
    for (size_t at = begin; at < length; at += plain_blanks(text + at)) {
        end = ++at;
    }
    return memory_copy_part(text + begin, end - begin);
}

char *plain_join_pair(const char *key, const char *value) {
    size_t size = strlen(key) + strlen(value) + 2;
    char *pair = memory_resize(NULL, size, 1);
    snprintf(pair, size, "%s=%s", key, value);
    return pair;
}

char *plain_pair(const char *text) {
    const char *equals = strchr(text, '=');
    if (equals == NULL) {
        return plain_trimmed(text, strlen(text));
    }
    char *key = plain_trimmed(text, (size_t)(equals - text)), *value = plain_trimmed(equals + 1, strlen(equals + 1));
    char *pair = plain_join_pair(key, value);
    free(key);
    free(value);
    return pair;
}

static char folded(char c) {
    return (char)(c == '_' ? '-' : tolower((unsigned char)c));
}

bool plain_begins(const char *name, const char *beginning) {
    while (*beginning != '\0' && folded(*name) == folded(*beginning)) {
        name++;
        beginning++;
    }
    return *beginning == '\0';
}

bool plain_same(const char *a, const char *b) {
    return strlen(a) == strlen(b) && plain_begins(a, b);
}
