/* Maps characters to their plain forms, and normalises strings with that mapping. */
#include "cli/plain_text.h"

#include "cli/memory.h"
#include "cli/utf8.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Characters ---- */

/* Each entry gives the plain form of the code points from `first` to `last`. */
static const struct {
    uint32_t first, last;
    const char *plain;
} forms[] = {
    {0x09, 0x0d, " "},      /* tab and other ASCII white space */
    {0xa0, 0xa0, " "},      /* non-breaking space */
    {0xad, 0xad, ""},       /* soft hyphen */
    {0xb4, 0xb4, "'"},      /* acute accent */
    {0xb5, 0xb5, "u"},      /* micro sign */
    {0x3bc, 0x3bc, "u"},    /* Greek mu */
    {0x2000, 0x200a, " "},  /* spaces of various widths */
    {0x200b, 0x200f, ""},   /* zero-width characters and directional marks */
    {0x2010, 0x2015, "-"},  /* hyphens and dashes */
    {0x2018, 0x201b, "'"},  /* single quotes */
    {0x201c, 0x201f, "\""}, /* double quotes */
    {0x2026, 0x2026, ".."}, /* ellipsis, which editors substitute for dots */
    {0x202a, 0x202e, ""},   /* directional formatting */
    {0x202f, 0x202f, " "},  /* narrow non-breaking space */
    {0x2032, 0x2032, "'"},  /* prime */
    {0x2033, 0x2033, "\""}, /* double prime */
    {0x205f, 0x205f, " "},  /* mathematical space */
    {0x2060, 0x2064, ""},   /* word joiner and invisible operators */
    {0x2066, 0x2069, ""},   /* directional isolates */
    {0x2212, 0x2212, "-"},  /* minus */
    {0x3000, 0x3000, " "},  /* full-width space */
    {0xfeff, 0xfeff, ""},   /* byte-order mark */
};

size_t plain_character(const char *text, char plain[PLAIN_MAX + 1]) {
    if (*text >= ' ' && *text <= '~') { /* saves half of the time that long settings take to read */
        plain[0] = *text;
        plain[1] = '\0';
        return 1;
    }
    size_t length;
    uint32_t code = utf8_decode(text, &length);
    memcpy(plain, text, length);
    plain[length] = '\0';
    if (code >= 0xff01 && code <= 0xff5e) { /* full-width forms, in ASCII order */
        plain[0] = (char)(code - 0xff01 + '!');
        plain[1] = '\0';
    }
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        if (code >= forms[i].first && code <= forms[i].last) {
            memcpy(plain, forms[i].plain, strlen(forms[i].plain) + 1);
        }
    }
    return length;
}

char plain_at(const char *text, size_t *length) {
    char plain[PLAIN_MAX + 1] = "";
    *length = *text != '\0' ? plain_character(text, plain) : 0;
    return plain[0];
}

size_t plain_blanks(const char *text) {
    char plain[PLAIN_MAX + 1];
    size_t blanks = 0;
    while (text[blanks] != '\0') {
        size_t length = plain_character(text + blanks, plain);
        if (plain[0] != '\0' && plain[0] != ' ') {
            break;
        }
        blanks += length;
    }
    return blanks;
}

/* ---- Strings ---- */

char *plain_trimmed(const char *text, size_t length) {
    char plain[PLAIN_MAX + 1];
    size_t begin = plain_blanks(text), end = begin;
    for (size_t at = begin; at < length;) {
        at += plain_character(text + at, plain);
        end = plain[0] != ' ' && plain[0] != '\0' ? at : end;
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

char *plain_text(const char *text) {
    char *copy = memory_zeroed(strlen(text) + 1, 1); /* a plain form is never longer than the original */
    size_t length = 0;
    for (text += plain_blanks(text); *text != '\0';) {
        text += plain_character(text, copy + length);
        length += strlen(copy + length);
    }
    while (length > 0 && copy[length - 1] == ' ') {
        copy[--length] = '\0';
    }
    return copy;
}

static bool is_digit(char c) {
    return isdigit((unsigned char)c) != 0;
}

/* Spaces around `@ , = : -` and `..` are ignored. */
static bool is_sign(char c, char beside) {
    return (c != '\0' && strchr("@,=:-", c) != NULL) || (c == '.' && beside == '.');
}

/* Returns true if the space at `text` can be dropped. `value` holds the `length` characters that precede it. */
static bool is_redundant(const char *value, size_t length, const char *text) {
    if (length == 0 || text[1] == ' ' || text[1] == '\0') {
        return true;
    }
    const size_t before_last = length > 1 ? length - 2 : 0;
    return is_sign(text[1], text[2]) || is_sign(value[length - 1], value[before_last]);
}

/* The quote in 1'000 is a separator. */
static bool is_quote(const char *value, size_t before, const char *text) {
    if (*text != '\'') {
        return *text == '"';
    }
    const bool is_between_digits = before > 0 && is_digit(value[before - 1]) && is_digit(text[1]);
    return !is_between_digits;
}

char *plain_value(const char *text) {
    char *value = plain_text(text);
    size_t length = 0;
    bool is_in_query = false;
    for (const char *at = value; *at != '\0'; at++) {
        const bool ends_query = is_in_query && value[length - 1] == ',';
        const bool is_extra_blank = *at == ' ' && !ends_query && is_redundant(value, length, at);
        if (is_extra_blank || is_quote(value, length, at)) {
            continue;
        }
        if (*at == '?') {
            is_in_query = true;
        } else if (*at == ' ') {
            is_in_query = false;
        }
        value[length++] = *at;
    }
    value[length] = '\0';
    return value;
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
