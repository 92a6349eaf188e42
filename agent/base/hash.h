/* FNV-1a: hashes for tables and short names. Whoever chooses the bytes can find others with the same hash. */
#ifndef SELKIE_AGENT_BASE_HASH_H
#define SELKIE_AGENT_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

#define HASH_BEGIN UINT64_C(0xcbf29ce484222325)

/* Returns the hash of what `hash` stands for and these bytes. */
uint64_t hash_add(uint64_t hash, const void *bytes, size_t size);

#endif
