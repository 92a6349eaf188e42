#include "agent/base/rights.h"

#include <string.h>
#include <strings.h>

#define LABEL_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-"

enum { LABEL_MAX = 63 };

/* A name that ends with a colon takes a pattern. */
static const char *const names[] = {[RIGHT_SERVICE] = "service:", [RIGHT_STORE_READ] = "store-read"};

/* Returns true if the `length` bytes at `item` are this right, with any pattern. */
static bool is_right(const char *item, size_t length, enum right right) {
    const size_t name_length = strlen(names[right]);
    const bool takes_pattern = names[right][name_length - 1] == ':';
    return strncmp(item, names[right], name_length) == 0 && (takes_pattern || length == name_length);
}

/* Patterns that no service can match are refused too, because they are mistakes. */
static bool is_service_pattern(const char *pattern, size_t length) {
    const size_t literal_length = strspn(pattern, LABEL_CHARACTERS);
    if (length == 0 || literal_length > LABEL_MAX || pattern[0] == '-') {
        return false;
    }
    if (literal_length == length) {
        return pattern[length - 1] != '-';
    }
    return literal_length + 1 == length && pattern[literal_length] == '*';
}

static bool validate_item(const char *item, size_t length, struct error *error) {
    const size_t skipped = strlen(names[RIGHT_SERVICE]);
    if (is_right(item, length, RIGHT_SERVICE)) {
        return is_service_pattern(item + skipped, length - skipped) ||
               error_set(error, "\"%.*s\": a service name is expected, or a prefix and *, as in service:web-*",
                         (int)length, item);
    }
    return is_right(item, length, RIGHT_STORE_READ) ||
           error_set(error, "unknown right \"%.*s\": service:PATTERN or store-read is expected", (int)length, item);
}

bool rights_validate(const char *rights, struct error *error) {
    if (strlen(rights) >= RIGHTS_SIZE) {
        return error_set(error, "the rights have at most %d characters in total", RIGHTS_SIZE - 1);
    }
    for (size_t length;; rights += length + 1) {
        length = strcspn(rights, ",");
        if (!validate_item(rights, length, error)) {
            return false;
        }
        if (rights[length] == '\0') {
            return true;
        }
    }
}

/* The names of services are case-insensitive. */
static bool matches(const char *pattern, size_t length, const char *subject) {
    if (length > 0 && pattern[length - 1] == '*') {
        return strncasecmp(pattern, subject, length - 1) == 0;
    }
    return strlen(subject) == length && strncasecmp(pattern, subject, length) == 0;
}

bool rights_allow(const char *rights, enum right right, const char *subject) {
    const size_t skipped = strlen(names[right]);
    for (size_t length; *rights != '\0'; rights += length + (rights[length] == ',')) {
        length = strcspn(rights, ",");
        if (is_right(rights, length, right) &&
            (subject == NULL || matches(rights + skipped, length - skipped, subject))) {
            return true;
        }
    }
    return false;
}
