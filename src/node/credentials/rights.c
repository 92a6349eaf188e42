#include "node/credentials/rights.h"

#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "selkie/credential.h"

#define OWNER_ID "owner-id="
#define LABEL_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

static const struct {
    const char *name;
    size_t name_size;
    enum pattern_kind pattern;
} kinds[RIGHT_COUNT] = {
#define SELKIE_X(name, text, pattern, files) {text, sizeof(text) - 1, pattern},
    RIGHTS(SELKIE_X)
#undef SELKIE_X
};

const char *right_name(enum right right) {
    return kinds[right].name;
}

/* ---- Reading a list ---- */

bool rights_is_text(const char *rights) {
    return utf8_is_text(rights) && strchr(rights, ' ') == NULL;
}

/* Returns true if this item of a list is the given right, and then sets *pattern to what follows the right's name.
 * Comparing the start of the item is enough, because no right's name begins with the name of another right. */
static bool read_pattern(const char *item, size_t size, enum right right, struct pattern *pattern) {
    const size_t name_size = kinds[right].name_size;
    const bool fits = kinds[right].pattern == PATTERN_NONE ? size == name_size : size >= name_size;
    if (!fits || item[0] != kinds[right].name[0] || memcmp(item, kinds[right].name, name_size) != 0) {
        return false;
    }
    *pattern = (struct pattern){item + name_size, size - name_size};
    return true;
}

/* Returns the right that these bytes name, and its pattern, or RIGHT_COUNT. */
static enum right read_right(const char *item, size_t size, struct pattern *pattern) {
    enum right right = 0;
    while (right < RIGHT_COUNT && !read_pattern(item, size, right, pattern)) {
        right++;
    }
    return right;
}

bool rights_next_pattern(const char **rights, enum right right, struct pattern *pattern) {
    while (**rights != '\0') {
        const char *item = *rights;
        const size_t size = strcspn(item, ",");
        *rights += item[size] == ',' ? size + 1 : size;
        if (read_pattern(item, size, right, pattern)) {
            return true;
        }
    }
    return false;
}

/* ---- Matching ---- */

static int lower_case(char c) {
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

static bool is_prefix_pattern(struct pattern pattern) {
    return pattern.size > 0 && pattern.text[pattern.size - 1] == '*';
}

/* Returns true if the subject equals the pattern, or begins with what precedes the pattern's final `*`. */
static bool matches(struct pattern pattern, enum pattern_kind kind, const char *subject) {
    const bool is_prefix = is_prefix_pattern(pattern);
    const size_t size = is_prefix ? pattern.size - 1 : pattern.size;
    if (pattern.size == 0) {
        return false;
    }
    if (kind == PATTERN_WHOLE && is_prefix && size > 0) {
        return false; /* this right takes a whole name, or `*` alone */
    }
    for (size_t i = 0; i < size; i++) {
        const bool is_same = kind == PATTERN_ANY_CASE ? lower_case(pattern.text[i]) == lower_case(subject[i])
                                                      : pattern.text[i] == subject[i];
        if (!is_same) { /* also at the end of the subject, because a pattern has no zero */
            return false;
        }
    }
    return is_prefix || subject[size] == '\0';
}

/* Returns true if the subject is an `owner-id` tag, and the pattern is only a prefix that says nothing about its value.
 * With that tag a member takes over the message keys that another member owns, so a pattern such as `tag:*` must not
 * grant it. */
static bool is_too_wide_for_owner_id(struct pattern pattern, enum right right, const char *subject) {
    return right == RIGHT_TAG && strncmp(subject, OWNER_ID, strlen(OWNER_ID)) == 0 && pattern.size <= strlen(OWNER_ID);
}

/* Returns true if the list itself has this right with a pattern for the subject; with the subject NULL, any pattern
 * will do. Unlike rights_allow, it ignores rights that imply others. */
static bool lists_right(const char *rights, enum right right, const char *subject) {
    struct pattern pattern;
    while (rights_next_pattern(&rights, right, &pattern)) {
        if (subject == NULL || kinds[right].pattern == PATTERN_NONE) {
            return true;
        }
        if (matches(pattern, kinds[right].pattern, subject) && !is_too_wide_for_owner_id(pattern, right, subject)) {
            return true;
        }
    }
    return false;
}

bool rights_allow(const char *rights, enum right right, const char *subject) {
    if (lists_right(rights, RIGHT_ALL, NULL) || lists_right(rights, right, subject)) {
        return true;
    }
    /* Any right to write implies the right to read. */
    return right == RIGHT_STORE_READ &&
           (lists_right(rights, RIGHT_STORE, NULL) || lists_right(rights, RIGHT_JOB, NULL));
}

bool selkie_rights_allow(const char *rights, const char *right) {
    struct pattern subject;
    const enum right kind = read_right(right, strlen(right), &subject);
    return kind != RIGHT_COUNT && rights_allow(rights, kind, subject.text);
}

/* ---- Validating ---- */

/* Returns NULL if the pattern is valid for this right, and otherwise a text that says what was expected. A pattern that
 * nothing can match is invalid too, because it must be a mistake. */
static const char *validate_pattern(enum right right, struct pattern pattern) {
    const bool is_prefix = is_prefix_pattern(pattern);
    const size_t literal_size = is_prefix ? pattern.size - 1 : pattern.size;
    if (kinds[right].pattern == PATTERN_NONE) {
        return NULL;
    }
    if (pattern.size == 0 || memchr(pattern.text, '*', literal_size) != NULL) {
        return "a name, or a prefix and one final *";
    }
    if (kinds[right].pattern == PATTERN_WHOLE && is_prefix && literal_size > 0) {
        return "a whole name, or * alone";
    }
    if (kinds[right].pattern == PATTERN_ANY_CASE && strspn(pattern.text, LABEL_CHARACTERS) < literal_size) {
        return "letters, digits and hyphens, or a prefix and *";
    }
    if (right == RIGHT_TAG && !is_prefix && memchr(pattern.text, '=', pattern.size) == NULL) {
        return "KEY=VALUE, or a prefix and *, as in tag:zone=*";
    }
    return NULL;
}

/* Checks one right of a list, which has `size` bytes. Returns NULL, or `errmsg` with what was expected. */
static const char *validate_item(const char *item, size_t size, char errmsg[SELKIE_ERRMSG_SIZE]) {
    struct pattern pattern;
    const enum right right = read_right(item, size, &pattern);
    const char *expected = right != RIGHT_COUNT ? validate_pattern(right, pattern)
                                                : "all, none, service:, tag:, event:, vote:, operate, owner, job:, "
                                                  "store: or store-read";
    if (expected == NULL) {
        return NULL;
    }
    snprintf(errmsg, SELKIE_ERRMSG_SIZE, "%s right \"%.*s\": expected %s", right != RIGHT_COUNT ? "invalid" : "unknown",
             (int)size, item, expected);
    return errmsg;
}

const char *selkie_rights_validate(const char *rights, char errmsg[SELKIE_ERRMSG_SIZE]) {
    if (strlen(rights) > RIGHTS_MAX || !rights_is_text(rights)) {
        snprintf(errmsg, SELKIE_ERRMSG_SIZE, "rights: expected up to %d bytes of UTF-8, with commas and without spaces",
                 RIGHTS_MAX);
        return errmsg;
    }
    for (;;) {
        const size_t size = strcspn(rights, ",");
        if (validate_item(rights, size, errmsg) != NULL) {
            return errmsg;
        }
        if (rights[size] == '\0') {
            return NULL;
        }
        rights += size + 1;
    }
}
