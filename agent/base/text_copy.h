#ifndef SELKIE_AGENT_BASE_TEXT_COPY_H
#define SELKIE_AGENT_BASE_TEXT_COPY_H

#include <string.h>

/* Like snprintf with "%s", at a tenth of its cost: for what runs once for each of thousands of instances. */
static inline void text_copy(char *to, size_t size, const char *text) {
    const size_t length = strnlen(text, size - 1);
    memmove(to, text, length);
    to[length] = '\0';
}

/* Copies the text to *end, moves *end behind its NUL, and returns the copy. */
static inline char *text_append(char **end, const char *text) {
    char *copy = *end;
    *end = stpcpy(copy, text) + 1;
    return copy;
}

#endif
