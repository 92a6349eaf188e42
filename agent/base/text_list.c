#include "agent/base/text_list.h"

#include "cli/memory.h"

#include <string.h>

bool text_list_append(char *list, size_t list_size, const char *text) {
    size_t end = 0, size = strlen(text) + 1;
    while (list[end] != '\0') {
        end += strlen(list + end) + 1;
    }
    if (size + 1 > list_size - end) {
        return false;
    }
    memcpy(list + end, text, size);
    list[end + size] = '\0';
    return true;
}

/* ---- Tags ---- */

size_t tag_text_size(const char *tags) {
    const char *tag = tags;
    while (*tag != '\0') {
        tag += strlen(tag) + 1;
    }
    return (size_t)(tag - tags) + 1;
}

char *tag_text_copy(const char *tags) {
    size_t size = tag_text_size(tags);
    return memcpy(memory_resize(NULL, size, 1), tags, size);
}

bool tag_text_equal(const char *a, const char *b) {
    size_t size = tag_text_size(a);
    return size == tag_text_size(b) && memcmp(a, b, size) == 0;
}
