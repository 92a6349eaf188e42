#include "agent/checks/check_id.h"

#include "agent/checks/named_check.h"
#include "cli/memory.h"

#include <stdio.h>
#include <string.h>

static bool is_given_id(const json_t *named, const char *id) {
    for (size_t i = 0; i < json_array_size(named); i++) {
        if (strcmp(json_text_of(json_array_get(named, i), "id"), id) == 0) {
            return true;
        }
    }
    return false;
}

char *check_id_make(const char *instance_id, const json_t *named, size_t *number) {
    char id[CHECK_ID_MAX + 1];
    do {
        int length = snprintf(id, sizeof id, "service:%.270s", instance_id);
        if (*number != SIZE_MAX) {
            snprintf(id + length, sizeof id - (size_t)length, ":%zu", ++*number);
        }
    } while (is_given_id(named, id));
    return memory_copy(id);
}
