/* Base64, as in section 4 of RFC 4648. */
#ifndef SELKIE_AGENT_BASE_BASE64_H
#define SELKIE_AGENT_BASE_BASE64_H

#include <stdbool.h>
#include <stddef.h>

/* The caller frees the text. */
char *base64_encode(const void *bytes, size_t size);

/* Skips line breaks, which `base64` inserts, and does not insist on padding. Writes at most `capacity` bytes, and sets
 * *size to the size of all of them. Returns false if the text is not base64. */
bool base64_decode(const char *text, void *bytes, size_t capacity, size_t *size);

#endif
