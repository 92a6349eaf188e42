/* Tags of a member, as settings give them: `role=web`. */
#ifndef SELKIE_AGENT_SETTINGS_TAG_LIST_H
#define SELKIE_AGENT_SETTINGS_TAG_LIST_H

#include "cli/error.h"

#include <stddef.h>

enum { TAG_LIST_SIZE = 2048 }; /* more than a member can have */

#define TAG_LIST_LIMIT "the name and tags of a member are limited to 1,000 bytes in total, or less with small datagrams"

struct tag_list {
    char text[TAG_LIST_SIZE]; /* NUL-terminated `key=value` strings, followed by an empty string */
};

/* Add `key=value`, or change the value of this key. */
bool tag_list_set(struct tag_list *list, const char *tag, struct error *error);

/* `key`: the key, or the whole tag. */
void tag_list_remove(struct tag_list *list, const char *key);

/* Returns the number of bytes in use, without the final empty string. */
size_t tag_list_size(const struct tag_list *list);

/* Returns the next tag, or the first tag if given NULL. Returns NULL at the end. */
const char *tag_list_next(const struct tag_list *list, const char *tag);

/* Returns the value of a key, or NULL. `key`: the key, or a whole tag. */
const char *tag_list_find(const struct tag_list *list, const char *key);

/* Returns false if this is the tag `weight` with a value that does not count as written. That is only worth a warning,
 * since the tag may be meant for other programs. */
bool tag_list_check_weight(const char *tag, struct error *warning);

#endif
