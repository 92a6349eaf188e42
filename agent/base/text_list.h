/* A list of NUL-terminated strings in one array, followed by an empty string. */
#ifndef SELKIE_AGENT_BASE_TEXT_LIST_H
#define SELKIE_AGENT_BASE_TEXT_LIST_H

#include <stdbool.h>
#include <stddef.h>

/* Appends a non-empty string. Returns false if it does not fit. */
bool text_list_append(char *list, size_t list_size, const char *text);

#endif
