/* For names whose case does not matter. */
#ifndef SELKIE_AGENT_BASE_LOWER_CASE_H
#define SELKIE_AGENT_BASE_LOWER_CASE_H

#include "base/fnv.h"

#include <ctype.h>

/* Copies `length` bytes in lower case, and adds no NUL. `to` may be `text`. */
static inline void lower_case_copy(char *to, const char *text, size_t length) {
    for (size_t i = 0; i < length; i++) {
        to[i] = (char)tolower((unsigned char)text[i]);
    }
}

/* Like fnv64_add, for the text in lower case without its NUL. NULL adds nothing. */
static inline uint64_t lower_case_hash(uint64_t hash, const char *text) {
    for (; text != NULL && *text != '\0'; text++) {
        const char lower = (char)tolower((unsigned char)*text);
        hash = fnv64_add(hash, &lower, 1);
    }
    return hash;
}

#endif
