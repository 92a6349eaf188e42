#include "agent/base/text_list.h"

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
