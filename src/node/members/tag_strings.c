#include "node/members/tag_strings.h"

#include <string.h>

#include "base/utf8.h"

enum { NAME_SIZE_MAX = 255 };

bool tags_is_text(const char *text) {
    return utf8_is_text(text);
}

bool tags_is_name(const char *name) {
    return strlen(name) <= NAME_SIZE_MAX && tags_is_text(name);
}

size_t tags_list_size(const char *strings) {
    const char *end = strings;
    while (*end != '\0') {
        end += strlen(end) + 1;
    }
    return (size_t)(end - strings) + 1;
}

bool tags_match(const struct selkie_node_member *member, const char *wanted) {
    size_t size = strlen(wanted);
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        if (strcmp(tag, wanted) == 0) {
            return true;
        }
        const bool is_key = strchr(wanted, '=') == NULL;
        if (is_key && strncmp(tag, wanted, size) == 0 && tag[size] == '=') {
            return true;
        }
    }
    return false;
}

const char *selkie_node_tag(const struct selkie_node_member *member, const char *key) {
    size_t size = strlen(key);
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        if (strncmp(tag, key, size) == 0 && tag[size] == '=') {
            return tag + size + 1;
        }
    }
    return NULL;
}
