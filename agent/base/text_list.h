/* A list of NUL-terminated strings in one array, followed by an empty string. */
#ifndef SELKIE_AGENT_BASE_TEXT_LIST_H
#define SELKIE_AGENT_BASE_TEXT_LIST_H

#include <stdbool.h>
#include <stddef.h>

/* Appends a non-empty string. Returns false if it does not fit. */
bool text_list_append(char *list, size_t list_size, const char *text);

/* ---- Tags ---- */

/* Returns the size in bytes, including the final empty string. */
size_t tag_text_size(const char *tags);

char *tag_text_copy(const char *tags);
bool tag_text_equal(const char *a, const char *b);

#endif
