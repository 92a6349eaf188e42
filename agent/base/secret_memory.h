/* Keeps keys, credentials and tokens out of the swap space and out of core dumps. The core limit stays as it is,
 * because handlers inherit it. */
#ifndef SELKIE_AGENT_BASE_SECRET_MEMORY_H
#define SELKIE_AGENT_BASE_SECRET_MEMORY_H

#include <stddef.h>

/* Protects the pages that contain this memory until the process ends. That cannot be undone, because other secrets may
 * share a page. The exclusion from dumps also works beyond the limit of locked memory, which the node reports. */
void secret_memory_protect(void *memory, size_t size);

/* Copies a text into protected pages of its own. The caller frees it with sodium_free. */
char *secret_memory_copy(const char *text);

#endif
