/* Versioned structs, which start with their size. A program and a library may know different sizes.
 *
 * All libraries use this file. It has no object file, because no library can call the hidden functions of another. */
#ifndef SELKIE_BASE_VERSIONED_H
#define SELKIE_BASE_VERSIONED_H

#include "base/memory.h"

#include <stdbool.h>
#include <stddef.h>

enum { VERSIONED_ANY = sizeof(size_t) }; /* as `oldest`: whatever an older program leaves out may be zero */

/* Whether a caller's struct exists, and has exactly the size that this library knows. It can then be read in place. */
#define VERSIONED_IS_EXACT(pointer) ((pointer) != NULL && (pointer)->struct_size == sizeof *(pointer))

static inline size_t versioned_size(const void *from) {
    size_t size;
    memcpy(&size, from, sizeof size);
    return size;
}

static inline bool versioned_has_unknown(const void *from, size_t known) {
    const unsigned char *bytes = (const unsigned char *)from;
    for (size_t at = known, size = versioned_size(from); at < size; at++) {
        if (bytes[at] != 0) {
            return true;
        }
    }
    return false;
}

/* Returns false if a caller's struct is smaller than `oldest`, its size in the first version, or if it has a field that
 * this library does not know and that is not zero. */
static inline bool versioned_is_valid(const void *from, size_t known, size_t oldest) {
    return versioned_size(from) == known || (versioned_size(from) >= oldest && !versioned_has_unknown(from, known));
}

/* Copies a valid struct of a caller. Fields that an older program does not have become zero. */
static inline void versioned_copy(void *to, size_t known, const void *from) {
    size_t size = versioned_size(from);
    if (size == known) {
        memcpy(to, from, known); /* the usual case, where the compiler knows the size */
        return;
    }
    memcpy(to, from, size < known ? size : known);
    if (size < known) {
        memset((unsigned char *)to + size, 0, known - size);
    }
    memcpy(to, &known, sizeof known);
}

/* Copies a caller's struct if it is valid. */
static inline bool versioned_take(void *to, size_t known, const void *from, size_t oldest) {
    if (!versioned_is_valid(from, known, oldest)) {
        return false;
    }
    versioned_copy(to, known, from);
    return true;
}

/* Fills a caller's struct of `size` bytes. Fields that an older program does not have are left out; fields that we do
 * not know become zero. */
static inline void versioned_give(void *to, size_t size, const void *from, size_t known) {
    memcpy(to, from, size < known ? size : known);
    if (size > known) {
        memset((unsigned char *)to + known, 0, size - known);
    }
    memcpy(to, &size, sizeof size < size ? sizeof size : size);
}

#endif
