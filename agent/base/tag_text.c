#include "agent/base/tag_text.h"

#include "cli/memory.h"

#include <string.h>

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
