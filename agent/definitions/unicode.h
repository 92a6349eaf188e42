/* Consul replaces what is not Unicode in a JSON string, and keeps a NUL. jansson refuses both. */
#ifndef SELKIE_AGENT_DEFINITIONS_UNICODE_H
#define SELKIE_AGENT_DEFINITIONS_UNICODE_H

#include <stddef.h>

/* Copies a JSON text of *size bytes, with U+FFFD for each byte that is not UTF-8, each escaped NUL and each unpaired
 * surrogate. Updates *size. The caller frees the result, which has no final zero. */
char *consul_repair_unicode(const char *text, size_t *size);

#endif
