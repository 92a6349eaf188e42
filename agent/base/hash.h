/* FNV-1a, for hash tables and short names. It is not collision-resistant against chosen input. */
#ifndef SELKIE_AGENT_BASE_HASH_H
#define SELKIE_AGENT_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

#define HASH_INIT UINT64_C(0xcbf29ce484222325)

/* Continues `hash` with these bytes. */
uint64_t hash_add(uint64_t hash, const void *bytes, size_t size);

#endif
