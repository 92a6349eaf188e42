/* Tags as the node has them: `key=value` texts, each ended by a zero, and then an empty one. */
#ifndef SELKIE_AGENT_BASE_TAG_TEXT_H
#define SELKIE_AGENT_BASE_TAG_TEXT_H

#include <stdbool.h>
#include <stddef.h>

/* Returns the number of bytes, with the empty text at the end. */
size_t tag_text_size(const char *tags);

char *tag_text_copy(const char *tags);
bool tag_text_equal(const char *a, const char *b);

#endif
