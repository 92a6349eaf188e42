/* Intrusive containers hold a link that is part of each item, so adding an item allocates nothing. */
#ifndef SELKIE_BASE_CONTAINER_H
#define SELKIE_BASE_CONTAINER_H

#include <stddef.h>
#include <stdint.h>

/* Returns the item of this type whose `field` is `link`, or NULL for NULL. */
#define CONTAINER_OF(link, type, field) ((type *)container_at((link), offsetof(type, field)))

static inline void *container_at(const void *link, size_t offset) {
    return link != NULL ? (void *)((uintptr_t)link - offset) : NULL; /* NOLINT(performance-no-int-to-ptr) */
}

#endif
