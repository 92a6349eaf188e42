#include "agent/settings/tag_list.h"

#include "agent/base/text_list.h"
#include "cli/utf8.h"
#include "selkie/selkie.h"

#include <stdlib.h>
#include <string.h>

const char *tag_list_next(const struct tag_list *list, const char *tag) {
    tag = tag != NULL ? tag + strlen(tag) + 1 : list->text;
    return *tag != '\0' ? tag : NULL;
}

const char *tag_list_find(const struct tag_list *list, const char *key) {
    const size_t key_length = strcspn(key, "=");
    for (const char *tag = NULL; (tag = tag_list_next(list, tag)) != NULL;) {
        if (strncmp(tag, key, key_length) == 0 && tag[key_length] == '=') {
            return tag + key_length + 1;
        }
    }
    return NULL;
}

size_t tag_list_size(const struct tag_list *list) {
    return tag_text_size(list->text) - 1;
}

void tag_list_remove(struct tag_list *list, const char *key) {
    const char *value = tag_list_find(list, key);
    if (value != NULL) {
        char *tag = list->text + (value - list->text) - strcspn(key, "=") - 1, *next = tag + strlen(tag) + 1;
        memmove(tag, next, sizeof list->text - (size_t)(next - list->text));
    }
}

/* The node would reject these tags, too, but without naming them. */
static bool check(const char *tag, struct error *error) {
    const char *equals = strchr(tag, '=');
    if (equals == NULL || equals == tag) {
        return error_set(error, "\"%s\" is not a tag: KEY=VALUE is expected, as in role=web", tag);
    }
    if (strncmp(tag, "service=", strlen("service=")) == 0) {
        return error_set(error, "the tag service is reserved: offer a service with `service NAME:PORT` in the settings "
                                "or with `selkie register`, or choose another key");
    }
    int key_length = (int)(equals - tag);
    for (size_t length, at = 0; tag[at] != '\0'; at += length) {
        uint32_t character = utf8_decode(tag + at, &length);
        if (character < 0x20 || (character >= 0x7f && character < 0xa0)) {
            const char *what = character == '\t' ? "a tab" : "a control character";
            return error_set(error, "the tag %.*s has %s: text without control characters is expected", key_length, tag,
                             character == '\n' ? "a line break" : what);
        }
        if (character == UTF8_INVALID && length == 1) {
            return error_set(error, "the tag %.*s is not UTF-8", key_length, tag);
        }
    }
    return strlen(tag) < SELKIE_DATA_MAX ||
           error_set(error, "the tag %.*s has %zu bytes: " TAG_LIST_LIMIT, key_length, tag, strlen(tag));
}

bool tag_list_set(struct tag_list *list, const char *tag, struct error *error) {
    if (!check(tag, error)) {
        return false;
    }
    tag_list_remove(list, tag);
    size_t size = tag_list_size(list), more = strlen(tag) + 1;
    if (size + more + 1 > sizeof list->text) {
        return error_set(error, "these tags have %zu bytes: " TAG_LIST_LIMIT, size + more);
    }
    memcpy(list->text + size, tag, more);
    list->text[size + more] = '\0';
    return true;
}

/* The rule is P35.3 of docs/protocol/messages.md. */
bool tag_list_check_weight(const char *tag, struct error *warning) {
    enum { WEIGHT_MAX = 100, WEIGHT_DIGITS = 3 };
    static const char key[] = "weight=";
    if (strncmp(tag, key, strlen(key)) != 0) {
        return true;
    }
    const char *value = tag + strlen(key);
    size_t digits = strspn(value, "0123456789");
    bool is_number = digits > 0 && digits <= WEIGHT_DIGITS && value[digits] == '\0';
    if (is_number && strtoul(value, NULL, 10) <= WEIGHT_MAX) {
        return true;
    }
    return error_set(warning, "the tag %s counts as weight=%d for jobs and owners: a number from 0 to %d is expected",
                     tag, is_number ? WEIGHT_MAX : 1, WEIGHT_MAX);
}
