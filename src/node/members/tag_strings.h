/* Names and tags as strings: which are valid, and how to look a tag up. They are UTF-8 without control characters, so
 * that they are safe to log and display. */
#ifndef SELKIE_NODE_MEMBERS_TAG_STRINGS_H
#define SELKIE_NODE_MEMBERS_TAG_STRINGS_H

#include "selkie/node.h"

/* Returns true if the member has this tag: `role=web`, or `role` for any value. */
bool tags_match(const struct selkie_node_member *member, const char *wanted);

/* Returns the size of a list of strings, including the empty string that ends it. */
size_t tags_list_size(const char *strings);

/* Returns true if this is UTF-8 without control characters. */
bool tags_is_text(const char *text);

/* Returns true if this is a valid name. */
bool tags_is_name(const char *name);

#endif
