/* The four functions of the C library that base, engine and codec need. A freestanding program provides them. */
#ifndef SELKIE_BASE_MEMORY_H
#define SELKIE_BASE_MEMORY_H

#if __STDC_HOSTED__
#include <string.h>
#else
#include <stddef.h>
#ifdef __cplusplus
extern "C" {
#endif
void *memcpy(void *to, const void *from, size_t size);
void *memmove(void *to, const void *from, size_t size);
void *memset(void *to, int byte, size_t size);
int memcmp(const void *a, const void *b, size_t size);
#ifdef __cplusplus
}
#endif
#endif

/* A freestanding compiler does not know these functions. As built-ins, those for a few bytes need no call. */
#if defined(__GNUC__)
#undef memcpy /* the string.h of macOS has macros */
#undef memset
#define memcpy(to, from, size) __builtin_memcpy((to), (from), (size))
#define memset(to, byte, size) __builtin_memset((to), (byte), (size))
#define memcmp(a, b, size) __builtin_memcmp((a), (b), (size))
#endif

#endif
