/* Texts in one array of characters, each ended by a zero, and then an empty one. */
#ifndef SELKIE_AGENT_BASE_TEXT_LIST_H
#define SELKIE_AGENT_BASE_TEXT_LIST_H

#include <stdbool.h>
#include <stddef.h>

/* Append a text that is not empty. Returns false if there is no room. */
bool text_list_append(char *list, size_t list_size, const char *text);

#endif
