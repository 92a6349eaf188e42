/* Tags in the node's format: NUL-terminated `key=value` strings, followed by an empty string. */
#ifndef SELKIE_AGENT_BASE_TAG_TEXT_H
#define SELKIE_AGENT_BASE_TAG_TEXT_H

#include <stdbool.h>
#include <stddef.h>

/* Returns the size in bytes, including the final empty string. */
size_t tag_text_size(const char *tags);

char *tag_text_copy(const char *tags);
bool tag_text_equal(const char *a, const char *b);

#endif
